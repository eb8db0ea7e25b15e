// `gossip/socket.io`: what socket.io promises of a cluster, with its own servers and clients.

import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { Peer } from "gossip";
import { createAdapter } from "gossip/socket.io";
import { Server, type Socket } from "socket.io";
import { type Socket as ClientSocket, io as connect } from "socket.io-client";
import { beforeEach, expect, onTestFinished, test } from "vitest";
import { piecesOf } from "../../src/adapters/pieces.js";
import { eventually } from "../support/eventually.js";
import { startCluster, startPeer } from "../support/peers.js";

let peers: readonly Peer[];
let servers: Server[];
let clients: ClientSocket[];
let sockets: Socket[];

/** A server at each of three members, with one client each. */
beforeEach(async () => {
  [peers, servers, clients, sockets] = [await startCluster(3), [], [], []];
  for (const peer of peers) {
    const http = createServer().listen(0, "127.0.0.1");
    await once(http, "listening");
    const server = new Server(http, { adapter: createAdapter(peer) });
    const connected = once(server, "connection") as Promise<[Socket]>;
    const port = (http.address() as AddressInfo).port;
    const client = connect(`http://127.0.0.1:${port}`, { transports: ["websocket"] });
    onTestFinished(async () => {
      client.close();
      await server.close();
    });
    servers.push(server);
    clients.push(client);
    sockets.push((await connected)[0]);
  }
  await eventually(async () => expect(await servers[0]?.of("/").adapter.serverCount()).toBe(3));
});

function heardBy(client: ClientSocket | undefined, event: string): Promise<unknown[]> {
  return new Promise((resolve) => client?.once(event, (...values) => resolve(values)));
}

test("what one server emits reaches the clients of all, bytes included", async () => {
  const heard = Promise.all(clients.map((client) => heardBy(client, "news")));
  servers[1]?.emit("news", { sku: "tea" }, Buffer.from([1, 2, 3]));
  expect(await heard).toEqual(clients.map(() => [{ sku: "tea" }, Buffer.from([1, 2, 3])]));
});

test("a room spans servers, and who is left out hears nothing", async () => {
  const others: string[] = [];
  clients[0]?.on("secret", () => others.push("0"));
  await sockets[1]?.join("room");
  await sockets[2]?.join("room");
  const heard = heardBy(clients[2], "secret");
  servers[0]
    ?.to("room")
    .except(sockets[1]?.id ?? "")
    .emit("secret", 1);
  clients[1]?.on("secret", () => others.push("1"));
  expect(await heard).toEqual([1]);
  expect(others).toEqual([]);
});

test("sockets of all servers are known, and moved and sent away from any", async () => {
  const ids = sockets.map(({ id }) => id).sort();
  const found = (await servers[0]?.fetchSockets()) ?? [];
  expect(found.map(({ id }) => id).sort()).toEqual(ids);
  servers[0]?.socketsJoin("all");
  await eventually(() => expect(sockets.every(({ rooms }) => rooms.has("all"))).toBe(true));
  const gone = heardBy(clients[2], "disconnect");
  servers[0]?.in(sockets[2]?.id ?? "").disconnectSockets();
  await gone;
  await eventually(async () => expect((await servers[1]?.fetchSockets())?.length).toBe(2));
});

test("clients and servers answer one server", async () => {
  for (const [index, client] of clients.entries()) client.on("who", (reply) => reply(index));
  const answers = await servers[2]?.timeout(5_000).emitWithAck("who");
  expect([...(answers ?? [])].sort()).toEqual([0, 1, 2]);
  for (const [index, server] of servers.entries()) {
    server.on("count", (reply: (index: number) => void) => reply(index));
  }
  expect([...((await servers[1]?.serverSideEmitWithAck("count")) ?? [])].sort()).toEqual([0, 2]);
});

test("what a member publishes that is no server changes nothing", async () => {
  const topic = peers[0]?.topic("socket.io");
  for (const text of ["", "null", '{"uid":"x","nsp":"/","type":3}'])
    topic?.publish(Buffer.from(text));
  const heard = heardBy(clients[2], "news");
  servers[1]?.emit("news");
  expect(await heard).toEqual([]);
});

test("a member that is no server cannot say that a client has connected", async () => {
  const connections: unknown[] = [];
  servers[2]?.on("connection", (socket) => connections.push(socket));
  const heard = new Promise((resolve) => servers[2]?.on("news", resolve));
  for (const packet of [["connection", {}], "connection", ["news", 1]]) {
    const said = { uid: "x", nsp: "/", type: 9, data: { packet } };
    for (const piece of piecesOf(Buffer.from(JSON.stringify(said)), 1, 1_000)) {
      peers[0]?.topic("socket.io").publish(piece);
    }
  }
  expect(await heard).toBe(1);
  expect(connections).toEqual([]);
});

test("a server that dies without a word is not waited for", async () => {
  await peers[2]?.stop();
  const found = await servers[0]?.fetchSockets();
  expect(found?.map(({ id }) => id).sort()).toEqual(
    sockets
      .slice(0, 2)
      .map(({ id }) => id)
      .sort(),
  );
});

test("a server that goes while it is asked for its sockets is not waited for", async () => {
  const adapter = servers[0]?.of("/").adapter as { serverCount(): Promise<number> };
  const count = adapter.serverCount.bind(adapter);
  adapter.serverCount = async () => {
    const counted = await count();
    await peers[2]?.stop();
    return counted;
  };
  const found = (await servers[0]?.fetchSockets()) ?? [];
  expect(found.map(({ id }) => id).sort()).toEqual([sockets[0]?.id, sockets[1]?.id].sort());
});

test("clients may open any number of namespaces, with names of any length", async () => {
  servers[0]?.of(/^\/room-/);
  const { port } = (servers[0] as Server).httpServer.address() as AddressInfo;
  const names = ["€".repeat(200), ...Array.from({ length: 1_100 }, (_, index) => `${index}`)];
  const rooms = names.map((name) => {
    return connect(`http://127.0.0.1:${port}/room-${name}`, { transports: ["websocket"] });
  });
  onTestFinished(() => void rooms.map((room) => room.close()));
  await eventually(() => expect(rooms.every(({ connected }) => connected)).toBe(true));
  expect(await servers[0]?.of(`/room-${names[0]}`).adapter.serverCount()).toBe(1);
});

test("a server whose peer has left goes on by itself", async () => {
  await peers[0]?.leave();
  expect(await servers[0]?.serverSideEmitWithAck("count")).toEqual([]);
  const heard = heardBy(clients[0], "news");
  servers[0]?.emit("news", 1);
  expect(await heard).toEqual([1]);
});

test("a server takes the place of one that was closed at the same peer", async () => {
  const [peer] = peers;
  if (peer === undefined) throw new Error("there are three peers");
  expect(() => createAdapter(peer)).toThrow(expect.objectContaining({ code: "INVALID_OPTION" }));
  await servers[0]?.close();
  const http = createServer().listen(0, "127.0.0.1");
  await once(http, "listening");
  const server = new Server(http, { adapter: createAdapter(peer) });
  onTestFinished(() => server.close());
  expect(await server.of("/").adapter.serverCount()).toBe(3);
  const heard = heardBy(clients[1], "news");
  server.emit("news", 1);
  expect(await heard).toEqual([1]);
});

test("a peer of the original's protocol is refused at once, and not by its first client", async () => {
  const peer = await startPeer({ failureDetection: "immediate" });
  expect(() => createAdapter(peer)).toThrow(expect.objectContaining({ code: "INVALID_OPTION" }));
});

test("what is longer than a payload comes whole, messages and answers", async () => {
  const text = "x".repeat(300_000);
  const heard = heardBy(clients[2], "news");
  servers[0]?.emit("news", text);
  expect(await heard).toEqual([text]);
  for (const socket of sockets) socket.data = text;
  expect((await servers[1]?.fetchSockets())?.map(({ data }) => data)).toEqual([text, text, text]);
});
