// socket.io servers and clients for tests.

import { once } from "node:events";
import { createServer } from "node:http";
import { Server } from "socket.io";
import { io as connect } from "socket.io-client";
import { onTestFinished } from "vitest";

export async function startServer(options) {
  const http = createServer().listen(0, "127.0.0.1");
  await once(http, "listening");
  const server = new Server(http, options);
  onTestFinished(() => server.close());
  return server;
}

/** Connects a client to `server`, and resolves with the client and its server-side socket. */
export async function connectTo(server, namespace = "/") {
  const url = `http://127.0.0.1:${server.httpServer.address().port}${namespace}`;
  const client = connect(url, { transports: ["websocket"], forceNew: true, reconnection: false });
  onTestFinished(() => void client.close());
  await heardBy(client, "connect");
  return { client, socket: server.of(namespace).sockets.get(client.id) };
}

export function heardBy(client, event) {
  return new Promise((resolve) => client.once(event, (...values) => resolve(values)));
}

/** Collects the first argument of each "data" event, and resolves with them at the "end" event. */
export async function dataUntilEnd(client) {
  const values = [];
  client.on("data", (value) => values.push(value));
  await heardBy(client, "end");
  client.off("data");
  return values;
}
