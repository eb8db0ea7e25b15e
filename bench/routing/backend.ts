// A process that serves its name by gRPC and HTTP, holds socket.io clients, and falls sick when it is told to.

import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { promisify } from "node:util";
import { type handleUnaryCall, Server, ServerCredentials, status } from "@grpc/grpc-js";
import { Peer } from "gossip";
import { shutDownOnSignal } from "gossip/http";
import { createAdapter } from "gossip/socket.io";
import { Server as SocketServer } from "socket.io";
import { BLOCK_MS, CHECK_INTERVAL_MS, GET_NAME, type Order } from "./service.js";

/** So that calls are in flight when it shuts down. */
const WORK_MS = 5;

const [name = "", seed = ""] = process.argv.slice(2);
let state: Order = "be well";

const get: handleUnaryCall<string, string> = (_call, done) => {
  setTimeout(
    () => done(state === "answer errors" ? { code: status.INTERNAL } : null, name),
    WORK_MS,
  );
};
const grpc = new Server();
grpc.addService({ get: GET_NAME }, { get });
const grpcPort = await promisify(grpc.bindAsync).call(
  grpc,
  "127.0.0.1:0",
  ServerCredentials.createInsecure(),
);
const http = createServer((_request, response) => {
  setTimeout(() => response.writeHead(state === "answer errors" ? 500 : 200).end(name), WORK_MS);
}).listen(0, "127.0.0.1");
await once(http, "listening");

const peer = await Peer.start({
  address: "127.0.0.1:0",
  seeds: [seed],
  ready: "manual",
  info: {
    name,
    metadata: { grpc: `${grpcPort}`, http: `${(http.address() as AddressInfo).port}` },
  },
  health: { check: () => state !== "fail its check", intervalMs: CHECK_INTERVAL_MS },
});
new SocketServer(http, { adapter: createAdapter(peer) });
shutDownOnSignal(peer, { servers: [http, { close: (done) => grpc.tryShutdown(done) }] });

process.on("disconnect", () => process.exit());
process.on("message", (order: Order) => {
  state = order;
  if (order === "be ready") peer.setReady();
  if (order === "block") Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, BLOCK_MS);
  process.send?.("done");
});
process.send?.("started");
