// Runs one suite against both a static address list and `gossip/grpc`, which must behave the same for a caller.

import { once } from "node:events";
import { promisify } from "node:util";
import { Client, credentials, Metadata, Server, ServerCredentials, status } from "@grpc/grpc-js";
import { registerGossipResolver } from "gossip/grpc";
import { describe, expect, onTestFinished, test } from "vitest";
import { eventually } from "../../support/eventually.js";
import { startCluster } from "../../support/peers.js";

const same = (bytes) => bytes;

describe.each(["a static list", "the gossip resolver"])("a gRPC client with %s", (kind) => {
  /** Starts two servers and a client. `handler` receives the index of its server as a third argument. */
  async function setUp(handler, { type = "unary", methodConfig = [] } = {}) {
    const peers = await startCluster(2);
    const servers = peers.map(() => new Server());
    const addresses = [];
    for (const [index, server] of servers.entries()) {
      server.register("/t.T/Do", (call, done) => handler(call, done, index), same, same, type);
      const port = await promisify(server.bindAsync).call(
        server,
        "127.0.0.1:0",
        ServerCredentials.createInsecure(),
      );
      onTestFinished(() => server.forceShutdown());
      peers[index].update({ metadata: { port: String(port) } });
      addresses.push(`127.0.0.1:${port}`);
    }
    registerGossipResolver(peers[0], { scheme: "contract" });
    const [target, balancer] =
      kind === "a static list"
        ? [`ipv4:${addresses}`, "round_robin"]
        : ["contract:///", "gossip_round_robin"];
    const config = { loadBalancingConfig: [{ [balancer]: {} }], methodConfig };
    const client = new Client(target, credentials.createInsecure(), {
      "grpc.service_config": JSON.stringify(config),
    });
    onTestFinished(() => client.close());
    const call = (options = {}, metadata = new Metadata()) =>
      promisify(client.makeUnaryRequest).call(
        client,
        "/t.T/Do",
        same,
        String,
        Buffer.from("a"),
        metadata,
        options,
      );
    return { client, call, servers };
  }
  const answerIndex = (_, done, index) => done(null, Buffer.from(`${index}`));

  test("a gRPC client alternates between two servers, continues when one stops, and fails when both have stopped", async () => {
    const { call, servers } = await setUp(answerIndex);
    await eventually(async () => expect([await call(), await call()].sort()).toEqual(["0", "1"]));
    servers[0].forceShutdown();
    await eventually(async () => expect([await call(), await call()]).toEqual(["1", "1"]));
    servers[1].forceShutdown();
    await eventually(() => expect(call()).rejects.toMatchObject({ code: status.UNAVAILABLE }));
  });

  test("a gRPC client sends metadata to the server, and receives the server's status", async () => {
    const { call } = await setUp(({ metadata }, done) =>
      done({ code: status.NOT_FOUND, details: `${metadata.get("key")}` }),
    );
    const metadata = new Metadata();
    metadata.set("key", "tea");
    await expect(call({}, metadata)).rejects.toMatchObject({
      code: status.NOT_FOUND,
      details: "tea",
    });
  });

  test("a gRPC client fails a call with DEADLINE_EXCEEDED when its deadline passes", async () => {
    const { call } = await setUp(() => {});
    await expect(call({ deadline: Date.now() + 50 })).rejects.toMatchObject({
      code: status.DEADLINE_EXCEEDED,
    });
  });

  test("a gRPC client retries a failed call according to its retry policy", async () => {
    let count = 0;
    const retryPolicy = {
      maxAttempts: 3,
      initialBackoff: "0.001s",
      maxBackoff: "0.001s",
      backoffMultiplier: 1,
      retryableStatusCodes: ["ABORTED"],
    };
    const { call } = await setUp(
      (_, done) => done(++count < 3 ? { code: status.ABORTED } : null, Buffer.from("third")),
      { methodConfig: [{ name: [{ service: "t.T" }], retryPolicy }] },
    );
    expect(await call()).toBe("third");
  });

  test("a gRPC client sends and receives on a bidirectional stream", async () => {
    const { client } = await setUp((stream) => stream.pipe(stream), { type: "bidi" });
    const stream = client.makeBidiStreamRequest("/t.T/Do", Buffer.from, String);
    stream.write("a");
    expect(await once(stream, "data")).toEqual(["a"]);
    stream.end();
    expect(await once(stream.resume(), "status")).toMatchObject([{ code: status.OK }]);
  });
});
