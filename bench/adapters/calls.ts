// The time of one call through the gRPC and undici adapters, and of a direct call to the same three servers in turn.

import { Client, credentials } from "@grpc/grpc-js";
import { Peer } from "gossip";
import { registerGossipResolver } from "gossip/grpc";
import { gossipDispatcher } from "gossip/undici";
import { Agent, type Dispatcher, request } from "undici";
import { median } from "../../src/simulator/experiments/statistics.js";
import { fork } from "../../test/support/child.js";

const BLOCKS = 40;
const CALLS = 100;
const same = (bytes: Buffer): Buffer => bytes;

type Call = (index: number) => Promise<unknown>;

/** Short blocks alternate, so that both see the same machine. The first half warms up. */
async function microsecondsOf(ours: Call, direct: Call): Promise<[number, number]> {
  const times = new Map<Call, number[]>([
    [ours, []],
    [direct, []],
  ]);
  for (let block = 0; block < BLOCKS; block += 1) {
    for (const [call, blocks] of times) {
      const startMs = performance.now();
      for (let index = 0; index < CALLS; index += 1) await call(index);
      if (2 * block >= BLOCKS) blocks.push((1_000 * (performance.now() - startMs)) / CALLS);
    }
  }
  return [median(times.get(ours) ?? []) ?? 0, median(times.get(direct) ?? []) ?? 0];
}

function grpcCall(client: Client): Call {
  return () =>
    new Promise((resolve, reject) => {
      client.makeUnaryRequest("/t.T/Do", same, same, Buffer.alloc(100), (error, answer) =>
        error ? reject(error) : resolve(answer),
      );
    });
}

function httpCall(dispatcher: Dispatcher, urls: readonly string[]): Call {
  return async (index) =>
    await (await request(urls[index % urls.length] ?? "", { dispatcher })).body.text();
}

export async function callRows(): Promise<[string, number, number][]> {
  await using host = fork(new URL("call-host.ts", import.meta.url));
  await using peer = await Peer.start({ address: "127.0.0.1:0" });
  const ports = await Promise.all(
    [1, 2, 3].map(() => host.call<{ grpc: string; http: string }>("add", peer.address)),
  );
  await peer.waitFor((members) => members.size === 4);
  registerGossipResolver(peer);
  const ours = new Client("gossip:///?port=grpc&role=api", credentials.createInsecure());
  const direct = new Client(
    `ipv4:${ports.map(({ grpc }) => `127.0.0.1:${grpc}`)}`,
    credentials.createInsecure(),
    {
      "grpc.service_config": JSON.stringify({ loadBalancingConfig: [{ round_robin: {} }] }),
    },
  );
  const [dispatcher, agent] = [
    gossipDispatcher(peer, { port: "http", where: "role=api" }),
    new Agent(),
  ];
  const urls = ports.map(({ http }) => `http://127.0.0.1:${http}/`);
  try {
    return [
      ["grpc-js: one call, µs", ...(await microsecondsOf(grpcCall(ours), grpcCall(direct)))],
      [
        "undici: one call, µs",
        ...(await microsecondsOf(httpCall(dispatcher, ["http://members/"]), httpCall(agent, urls))),
      ],
    ];
  } finally {
    await Promise.all([ours, direct, dispatcher, agent].map((each) => each.close()));
  }
}
