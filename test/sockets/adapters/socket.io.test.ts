// Tests that `gossip/socket.io` provides socket.io's cluster features, using real socket.io servers and clients.

import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { types } from "node:util";
import type { Peer } from "gossip";
import { shutDown } from "gossip/http";
import { createAdapter } from "gossip/socket.io";
import { Server, type Socket } from "socket.io";
import { type Socket as ClientSocket, io as connect } from "socket.io-client";
import { beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { piecesOf } from "../../../src/topics/pieces.js";
import { eventually } from "../../support/eventually.js";
import { startCluster, startPeer } from "../../support/peers.js";
import { heardBy, startServer } from "./socket-servers.js";

let peers: readonly Peer[];
let servers: Server[];
let clients: ClientSocket[];
let sockets: Socket[];

/** Starts a server on each of three members, with one client each. */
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

test("the socket.io adapter ignores malformed messages on its topic", async () => {
  const topic = peers[0]?.topic("socket.io/direct", { retain: false });
  for (const text of ["", "null", '{"uid":"x","nsp":"/","type":3}'])
    topic?.publish(Buffer.from(text));
  const heard = heardBy(clients[2], "news");
  servers[1]?.emit("news");
  expect(await heard).toEqual([]);
});

test("a forged message on the socket.io adapter's topic cannot trigger a server's connection event", async () => {
  const connections: unknown[] = [];
  servers[2]?.on("connection", (socket) => connections.push(socket));
  const heard = new Promise((resolve) => servers[2]?.on("news", resolve));
  for (const packet of [["connection", {}], "connection", ["news", 1]]) {
    const said = { uid: "x", nsp: "/", type: 9, data: { packet } };
    for (const piece of piecesOf(Buffer.from(JSON.stringify(said)), 1, 1_000)) {
      peers[0]?.topic("socket.io/direct", { retain: false }).publish(piece);
    }
  }
  expect(await heard).toBe(1);
  expect(connections).toEqual([]);
});

test("socket.io's fetchSockets returns the remaining servers' sockets after one server's peer has stopped without leaving", async () => {
  await peers[2]?.stop();
  const found = await servers[0]?.fetchSockets();
  expect(found?.map(({ id }) => id).sort()).toEqual(
    sockets
      .slice(0, 2)
      .map(({ id }) => id)
      .sort(),
  );
});

test.each(["leaves", "crashes", "closes"])(
  "socket.io's serverSideEmitWithAck resolves with the remaining answers if a server %s before it answers",
  async (how) => {
    servers[1]?.on("count", (reply) => reply(1));
    const ends = {
      leaves: () => peers[2]?.leave(),
      crashes: () => peers[2]?.stop(),
      closes: () => servers[2]?.close(),
    };
    servers[2]?.on("count", ends[how]);
    expect(await servers[0]?.serverSideEmitWithAck("count")).toEqual([1]);
  },
);

/** Resolves with the number of sockets that a `disconnect` listener at this server fetches. */
function countOnDisconnect(index: number): Promise<number> {
  return new Promise((resolve) => {
    sockets[index].on("disconnect", () => resolve(servers[index].fetchSockets()));
  }).then(({ length }) => length);
}

test("fetchSockets in a disconnect listener gets the other servers' answers when a shutdown closes its server", async ({
  skip,
}) => {
  skip(
    !types.isAsyncFunction(servers[0].close),
    "before 4.8, io.close() does not wait for adapters",
  );
  const count = countOnDisconnect(0);
  await shutDown(peers[0], { noticeMs: 0, onShutdown: () => servers[0].close() });
  expect(await count).toBe(2);
});

test("fetchSockets in a disconnect listener does not wait for a server that closes at the same time", async () => {
  const counts = [0, 1].map(countOnDisconnect);
  await Promise.all([servers[0].close(), servers[1].close()]);
  expect(await Promise.all(counts)).toEqual([1, 1]);
});

test("fetchSockets at a closed socket.io server gets its answers even if the peer has a new server", async () => {
  await servers[0].close();
  await startServer({ adapter: createAdapter(peers[0]) });
  expect(await servers[0].fetchSockets()).toHaveLength(2);
});

test("io.close does not wait for the timeout of a call that no server answers", async () => {
  const onEnded = vi.fn();
  servers[0].serverSideEmit("unheard", onEnded);
  await servers[0].close();
  expect(onEnded).not.toHaveBeenCalled();
});

test("fetchSockets does not fail if its own peer stops before the answers arrive", async () => {
  const fetched = servers[0].timeout(100).fetchSockets();
  await peers[0].stop();
  expect((await fetched).map(({ id }) => id)).toContain(sockets[0].id);
});

test("a socket.io broadcast with acknowledgements does not wait for the clients of a crashed server", async () => {
  for (const client of clients) client.on("who", (reply) => reply("me"));
  const stopped = peers[2]?.stop();
  expect(await servers[0]?.timeout(20_000).emitWithAck("who")).toEqual(["me", "me"]);
  await stopped;
});

test("socket.io's fetchSockets times out if a running server cannot serialize its answer", async () => {
  Object.assign(sockets[2]?.data, { unsendable: 1n });
  await expect(servers[0]?.timeout(100).fetchSockets()).rejects.toThrow("timeout reached");
});

test("a member without a socket.io server receives no requests or messages from the socket.io adapter", async () => {
  const bystander = await startPeer({ seeds: [peers[0]?.address] });
  await peers[0]?.waitFor((members) => members.size === 4);
  const asked = vi.fn();
  bystander.handle("socket.io has namespace", {}, asked);
  expect(await servers[0]?.fetchSockets()).toHaveLength(3);
  expect([
    asked.mock.calls,
    bystander.topic("socket.io/direct", { retain: false }).inspect().publishers,
  ]).toEqual([[], []]);
});

test("a newly started socket.io server can fetch all sockets immediately, and its first client receives a broadcast sent as it connects", async () => {
  const peer = await startPeer({ seeds: [peers[0]?.address] });
  const server = await startServer({ adapter: createAdapter(peer) });
  server.on("connection", () => servers[1]?.emit("news", "first"));
  const found = server.fetchSockets();
  const url = `http://127.0.0.1:${server.httpServer.address().port}`;
  const client = connect(url, { transports: ["websocket"] });
  onTestFinished(() => void client.close());
  expect(await heardBy(client, "news")).toEqual(["first"]);
  expect((await found).length).toBeGreaterThanOrEqual(3);
});

test("socket.io calls with the local flag affect only their own server, and allRooms covers all servers", async () => {
  expect(await servers[0]?.local.fetchSockets()).toHaveLength(1);
  clients[0]?.on("who", (reply) => reply(0));
  expect(await servers[0]?.local.timeout(20_000).emitWithAck("who")).toEqual([0]);
  expect(await servers[0]?.of("/").adapter.allRooms()).toEqual(
    new Set(sockets.map(({ id }) => id)),
  );
});

test("the socket.io adapter supports 1,100 dynamic namespaces, and a namespace with a very long name", {
  tags: "slow",
}, async () => {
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

test("a socket.io server whose peer has left the cluster keeps serving its own clients", async () => {
  await peers[0]?.leave();
  expect(await servers[0]?.serverSideEmitWithAck("count")).toEqual([]);
  const heard = heardBy(clients[0], "news");
  servers[0]?.emit("news", 1);
  expect(await heard).toEqual([1]);
});

test("a peer's next socket.io server works after its first has closed", async () => {
  const [peer] = peers;
  if (peer === undefined) throw new Error("there are three peers");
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

test("socket.io's createAdapter throws INVALID_OPTION for a peer that uses the legacy protocol", async () => {
  const peer = await startPeer({ failureDetection: "immediate" });
  expect(() => createAdapter(peer)).toThrow(expect.objectContaining({ code: "INVALID_OPTION" }));
});

test("socket.io broadcasts and fetchSockets answers that exceed the peer's payload limit arrive intact", async () => {
  const text = "x".repeat(300_000);
  const heard = heardBy(clients[2], "news");
  servers[0]?.emit("news", text);
  expect(await heard).toEqual([text]);
  for (const socket of sockets) socket.data = text;
  expect((await servers[1]?.fetchSockets())?.map(({ data }) => data)).toEqual([text, text, text]);
});

test("two socket.io servers of one peer reach each other, and each answers the other members", async () => {
  const http = createServer().listen(0, "127.0.0.1");
  await once(http, "listening");
  const second = new Server(http, { adapter: createAdapter(peers[0]) });
  const client = connect(`http://127.0.0.1:${http.address().port}`, { transports: ["websocket"] });
  onTestFinished(() => void client.close());
  await once(second, "connection");
  await eventually(async () => expect(await servers[1].of("/").adapter.serverCount()).toBe(4));
  const [allServers, allClients] = [
    [...servers, second],
    [...clients, client],
  ];
  for (const [index, server] of allServers.entries()) server.on("who", (reply) => reply(index));
  for (const each of allClients) each.on("who", (reply) => reply("client"));
  for (const [index, server] of allServers.entries()) {
    expect(await server.fetchSockets()).toHaveLength(4);
    expect(await server.timeout(20_000).emitWithAck("who")).toHaveLength(4);
    const others = [0, 1, 2, 3].filter((other) => other !== index);
    expect((await server.serverSideEmitWithAck("who")).sort()).toEqual(others);
  }
  await second.close();
  expect(await servers[0].fetchSockets()).toHaveLength(3);
});
