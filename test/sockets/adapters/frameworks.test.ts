// Tests the adapters with the frameworks that they are commonly used with: Nest, Connect, Express and Fastify.

import { once } from "node:events";
import { createServer } from "node:http2";
import type { AddressInfo, Server } from "node:net";
import { fileURLToPath } from "node:url";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { ClientGrpcProxy } from "@nestjs/microservices";
import express from "express";
import { fastify } from "fastify";
import { registerGossipResolver } from "gossip/grpc";
import { healthHandler } from "gossip/http";
import { firstValueFrom, type Observable } from "rxjs";
import { expect, onTestFinished, test } from "vitest";
import { Health } from "../../../src/agent/gen/grpc/health/v1/health_pb.js";
import { eventually } from "../../support/eventually.js";
import { startCluster, startPeer } from "../../support/peers.js";

const PROTO = new URL("../../../proto/grpc/health/v1/health.proto", import.meta.url);

async function portOf(server: Server): Promise<number> {
  onTestFinished(() => void server.close());
  await once(server, "listening");
  return (server.address() as AddressInfo).port;
}

test("Nest's gRPC client with a gossip:// target calls the Connect servers of all members", async () => {
  const peers = await startCluster(2);
  for (const [index, peer] of peers.entries()) {
    const adapter = connectNodeAdapter({
      routes: (router) => router.rpc(Health.method.check, () => ({ status: 1 + index })),
    });
    const port = await portOf(createServer(adapter).listen(0, "127.0.0.1"));
    peer.update({ metadata: { grpc: `${port}` } });
  }
  registerGossipResolver(peers[0]);
  const url = "gossip:///?port=grpc";
  const nest = new ClientGrpcProxy({
    url,
    package: "grpc.health.v1",
    protoPath: fileURLToPath(PROTO),
  });
  onTestFinished(() => nest.close());
  const health = nest.getService<{ check(request: object): Observable<{ status: number }> }>(
    "Health",
  );
  const statuses = new Set<number>();
  await eventually(async () => {
    statuses.add((await firstValueFrom(health.check({}))).status);
    expect(statuses).toEqual(new Set([1, 2]));
  });
});

test("Express and Fastify serve healthHandler's /readyz alongside their own routes", async () => {
  const peer = await startPeer();
  const health = healthHandler(peer);
  const byExpress = express()
    .use(health)
    .get("/own", (_request, response) => response.end());
  const byFastify = fastify()
    .addHook("onRequest", (request, reply, done) => health(request.raw, reply.raw, done))
    .get("/own", () => "");
  onTestFinished(() => byFastify.close());
  const urls = [
    `http://127.0.0.1:${await portOf(byExpress.listen(0, "127.0.0.1"))}`,
    await byFastify.listen({ host: "127.0.0.1", port: 0 }),
  ];
  const statuses = (path: string) =>
    Promise.all(urls.map(async (url) => (await fetch(url + path)).status));
  expect(await statuses("/readyz")).toEqual([200, 200]);
  void peer.cordon();
  expect(await statuses("/readyz")).toEqual([503, 503]);
  expect(await statuses("/own")).toEqual([200, 200]);
});
