// Tests `gossip/grpc` with real @grpc/grpc-js channels, which discover their servers from the member list.

import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { Client, credentials, Server, ServerCredentials, status } from "@grpc/grpc-js";
import type { Peer } from "gossip";
import { registerGossipResolver } from "gossip/grpc";
import { expect, onTestFinished, test, vi } from "vitest";
import { eventually } from "../../support/eventually.js";
import { allowNoKeys } from "../../support/no-keys.js";
import { startCluster, startPeer } from "../../support/peers.js";
import { expectAvoidedThenRestored, isSick } from "./sick-member.js";

const PATH = "/test.Names/Get";
const same = (bytes: Buffer): Buffer => bytes;

/** For each peer, the client addresses from which its server has been called. */
const CALLERS = new WeakMap<Peer, Set<string>>();

/**
 * Starts a gRPC server for each peer that answers with the peer's name, and announces its port in the peer's metadata.
 */
async function serveNames(peers: readonly Peer[], zone = ""): Promise<Server[]> {
  return Promise.all(
    peers.map(async (peer) => {
      const server = new Server();
      const method = { path: PATH, requestStream: false, responseStream: false } as const;
      const codec = {
        requestSerialize: same,
        requestDeserialize: same,
        responseSerialize: same,
        responseDeserialize: same,
      };
      server.addService(
        { get: { ...method, ...codec } },
        {
          get: (call, done) => {
            CALLERS.set(peer, (CALLERS.get(peer) ?? new Set()).add(call.getPeer()));
            done(isSick(peer) ? new Error("sick") : null, Buffer.from(peer.info.name));
          },
        },
      );
      const port = await new Promise<number>((resolve, reject) => {
        server.bindAsync("127.0.0.1:0", ServerCredentials.createInsecure(), (error, bound) => {
          if (error === null) resolve(bound);
          else reject(error);
        });
      });
      onTestFinished(() => server.forceShutdown());
      peer.update({ metadata: { grpc: String(port), role: "api", zone: zone + peer.info.name } });
      return server;
    }),
  );
}

function clientOf(target: string, options = {}): Client {
  const client = new Client(target, credentials.createInsecure(), options);
  onTestFinished(() => client.close());
  return client;
}

function nameBy(client: Client, withinMs = 5_000): Promise<string> {
  return new Promise((resolve, reject) => {
    const options = { deadline: Date.now() + withinMs };
    client.makeUnaryRequest(PATH, same, same, Buffer.alloc(0), options, (error, answer) => {
      if (error === null) resolve(String(answer));
      else reject(error);
    });
  });
}

async function namesBy(client: Client): Promise<Set<string>> {
  const names = new Set<string>();
  for (let count = 0; count < 12; count += 1) names.add(await nameBy(client));
  return names;
}

test("a gRPC channel with the gossip resolver balances calls across all members, skips a cordoned member, and prefers its own zone with near=zone", async () => {
  const peers = (await startCluster(3)) as [Peer, Peer, Peer];
  await serveNames(peers);
  registerGossipResolver(peers[0]);
  const client = clientOf("gossip:///?port=grpc&role=api");
  await eventually(async () => expect((await namesBy(client)).size).toBe(3));
  void peers[2].cordon();
  await eventually(async () => {
    expect(await namesBy(client)).toEqual(new Set(["peer0", "peer1"]));
  });
  peers[2].uncordon();
  await eventually(async () => expect((await namesBy(client)).size).toBe(3));
  expect(await namesBy(clientOf("gossip:///?port=grpc&near=zone"))).toEqual(new Set(["peer0"]));
});

test("a gRPC channel with the gossip resolver fails calls with an explanation if no member matches, without re-reading the member list for each call", async () => {
  const [peer] = await startCluster(2);
  let looks = 0;
  const members = peer.members.bind(peer);
  peer.members = (options) => {
    looks += 1;
    return members(options);
  };
  registerGossipResolver(peer, { scheme: "empty" });
  const client = clientOf("empty:///?port=grpc&role=nobody");
  await expect(nameBy(client)).rejects.toThrow(
    'none of 2 members can serve this call (metadata.role = "nobody", with a port in grpc)',
  );
  const calls = Array.from({ length: 20 }, () => nameBy(client).catch(() => {}));
  await Promise.all(calls);
  expect(looks).toBeLessThan(20);
  peer.update({ metadata: { role: "nobody", grpc: "not a port" } });
  await expect(nameBy(client)).rejects.toThrow("none of 2 members");
});

test("a gRPC channel with the gossip resolver ignores the http_proxy environment variable, and falls back to the second IP address of a member's host name", async () => {
  const proxied = vi.fn();
  const proxy = createServer((socket) => {
    proxied();
    socket.on("error", () => {}).destroy();
  }).listen(0, "127.0.0.1");
  await once(proxy, "listening");
  onTestFinished(() => void proxy.close());
  vi.stubEnv("http_proxy", `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  // Nothing listens at the first address, so the channel must fall back to the second.
  allowNoKeys();
  const lookup = async () => ["127.0.0.77", "127.0.0.1"];
  const peer = await startPeer({ name: "named", lookup, address: "api.test:0" });
  await serveNames([peer]);
  registerGossipResolver(peer, { scheme: "proxied" });
  expect(await nameBy(clientOf("proxied:///?port=grpc&role=api"))).toBe("named");
  expect(proxied).not.toHaveBeenCalled();
});

test("a gRPC channel with the gossip resolver avoids a member that answers with errors, and calls it again after it recovers", async () => {
  const peers = (await startCluster(3)) as [Peer, Peer, Peer];
  await serveNames(peers);
  const calls = peers.slice(0, 2).map((peer) => {
    registerGossipResolver(peer, { scheme: peer.info.name });
    const client = clientOf(`${peer.info.name}:///?port=grpc`);
    return () => nameBy(client);
  });
  await expectAvoidedThenRestored(peers, calls);
});

test("a hundred gRPC channels can resolve through one peer, and a new channel fails with an explanation after that peer has stopped", async () => {
  const peer = await startPeer({ name: "one" });
  await serveNames([peer]);
  registerGossipResolver(peer, { scheme: "many" });
  const call = () => nameBy(clientOf("many:///?port=grpc"), 25_000);
  expect(new Set(await Promise.all(Array.from({ length: 100 }, call)))).toEqual(new Set(["one"]));
  await peer.stop();
  await expect(call()).rejects.toThrow("the peer has stopped");
});

test.each([undefined, "pick_first", "round_robin", "gossip_round_robin"])(
  "with the gRPC load balancer %s, calls fail with UNAVAILABLE after the only matching member is cordoned, changes its role or leaves",
  async (balancer) => {
    const [caller, member] = (await startCluster(2)) as [Peer, Peer];
    await serveNames([member]);
    registerGossipResolver(caller, { scheme: "last" });
    const config = JSON.stringify({ loadBalancingConfig: [{ [`${balancer}`]: {} }] });
    const client = clientOf(
      "last:///?port=grpc&role=api",
      balancer && { "grpc.service_config": config },
    );
    for (const end of [
      () => member.cordon(),
      () => member.update({ metadata: { role: "job" } }),
      () => member.leave(),
    ]) {
      member.uncordon();
      member.update({ metadata: { role: "api" } });
      await eventually(async () => expect(await nameBy(client)).toBe("peer1"));
      await end();
      const refusal = { code: status.UNAVAILABLE, details: expect.stringContaining("none of") };
      await eventually(() => expect(nameBy(client)).rejects.toMatchObject(refusal));
    }
  },
);

test("cordoning and uncordoning one member does not make a gRPC channel reconnect to another member", {
  tags: "slow",
}, async () => {
  const peers = (await startCluster(2)) as [Peer, Peer];
  await serveNames(peers);
  registerGossipResolver(peers[0], { scheme: "kept" });
  const client = clientOf("kept:///?port=grpc");
  for (let round = 0; round < 3; round += 1) {
    peers[1].uncordon();
    await eventually(async () => expect((await namesBy(client)).size).toBe(2));
    void peers[1].cordon();
    await eventually(async () => expect((await namesBy(client)).size).toBe(1));
  }
  expect(CALLERS.get(peers[0])?.size).toBe(1);
  expect(client.getChannel().getTarget()).toBe("kept:///?port=grpc");
});

test("a gRPC request that the client cannot serialize is not reported as a failure of the target member", async () => {
  const peer = await startPeer();
  await serveNames([peer]);
  registerGossipResolver(peer, { scheme: "unsent" });
  const client = clientOf("unsent:///?port=grpc");
  await nameBy(client);
  const report = vi.spyOn(peer, "report");
  const broken = () => expect.fail("no such field");
  const error = await new Promise((resolve) =>
    client.makeUnaryRequest(PATH, broken, same, {}, resolve),
  );
  expect(error).toMatchObject({ code: status.INTERNAL });
  expect(report).not.toHaveBeenCalled();
});
