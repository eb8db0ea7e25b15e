// Tests `gossip/undici` by sending requests with the real undici to members that serve HTTP.

import { once } from "node:events";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { PassThrough, Readable } from "node:stream";
import type { Peer } from "gossip";
import { gossipDispatcher } from "gossip/undici";
import { type Dispatcher, fetch, request } from "undici";
import { expect, onTestFinished, test, vi } from "vitest";
import { eventually } from "../../support/eventually.js";
import { startCluster, startPeer } from "../../support/peers.js";
import { expectAvoidedThenRestored, isSick } from "./sick-member.js";

/**
 * Starts an HTTP server for each peer that answers with the peer's name, and announces its port in the peer's metadata.
 */
async function serveNames(peers: readonly Peer[]): Promise<readonly Server[]> {
  return Promise.all(
    peers.map(async (peer) => {
      const { name } = peer.info;
      const server = createServer((_request, response) =>
        isSick(peer) ? response.writeHead(500).end() : response.end(name),
      ).listen(0, "127.0.0.1");
      await once(server, "listening");
      onTestFinished(() => void server.close());
      const { port } = server.address() as AddressInfo;
      peer.update({ metadata: { http: String(port), role: name === "peer0" ? "api" : "job" } });
      return server;
    }),
  );
}

function dispatcherOf(peer: Peer, where?: string): Dispatcher {
  const dispatcher = gossipDispatcher(peer, { port: "http", where });
  onTestFinished(() => dispatcher.destroy());
  return dispatcher;
}

async function ask(dispatcher: Dispatcher, method: "GET" | "POST" = "GET"): Promise<string> {
  return (await request("http://members/", { dispatcher, method })).body.text();
}

async function ask9(dispatcher: Dispatcher): Promise<string[]> {
  const names: string[] = [];
  for (let count = 0; count < 9; count += 1) names.push(await ask(dispatcher));
  return names;
}

test("gossipDispatcher balances HTTP requests across all members, or across those that match its where option, and skips a cordoned member", async () => {
  const peers = (await startCluster(3)) as [Peer, Peer, Peer];
  await serveNames(peers);
  const dispatcher = dispatcherOf(peers[1]);
  await eventually(async () => expect(new Set(await ask9(dispatcher)).size).toBe(3));
  expect(new Set(await ask9(dispatcherOf(peers[1], "role=api")))).toEqual(new Set(["peer0"]));
  void peers[2].cordon();
  await eventually(() => expect(peers[1].members({ where: "cordoned" }).size).toBe(1));
  expect(new Set(await ask9(dispatcher))).toEqual(new Set(["peer0", "peer1"]));
});

test("gossipDispatcher skips an unreachable member, and fails a request with CALL_UNREACHABLE if no member matches its where option", async () => {
  const peers = (await startCluster(2)) as [Peer, Peer];
  const servers = await serveNames(peers);
  const dispatcher = dispatcherOf(peers[0]);
  await eventually(async () => expect(new Set(await ask9(dispatcher)).size).toBe(2));
  servers[1]?.closeAllConnections();
  servers[1]?.close();
  expect(new Set(await ask9(dispatcher))).toEqual(new Set(["peer0"]));
  expect(await ask(dispatcher, "POST")).toBe("peer0");
  await expect(ask(dispatcherOf(peers[0], "role=nobody"))).rejects.toMatchObject({
    code: "CALL_UNREACHABLE",
  });
});

test("gossipDispatcher resolves members' host names with the peer's lookup option", async () => {
  const lookup = async (): Promise<string[]> => ["127.0.0.1"];
  const peer = await startPeer({
    address: "127.0.0.1:0",
    advertiseAddress: "first.example:0",
    lookup,
  });
  await serveNames([peer]);
  expect(await ask(dispatcherOf(peer))).toBe(peer.info.name);
});

test("gossipDispatcher does not retry a failed POST at another member if the first member has already received it", async () => {
  const peers = (await startCluster(2)) as [Peer, Peer];
  let asked = 0;
  for (const peer of peers) {
    const server = createServer((incoming) => {
      asked += 1;
      incoming.socket.destroy();
    }).listen(0, "127.0.0.1");
    await once(server, "listening");
    onTestFinished(() => void server.close());
    peer.update({ metadata: { http: String((server.address() as AddressInfo).port) } });
  }
  const dispatcher = dispatcherOf(peers[0]);
  await eventually(() => expect(peers[0].members({ where: "http" }).size).toBe(2));
  await expect(ask(dispatcher, "POST")).rejects.toThrow();
  expect(asked).toBe(1);
});

test("gossipDispatcher retries a fetch with a body at the next member if the first member is unreachable", async () => {
  const peers = (await startCluster(2)) as [Peer, Peer];
  const [server] = await serveNames(peers);
  const dispatcher = dispatcherOf(peers[1]);
  await eventually(async () => expect(new Set(await ask9(dispatcher)).size).toBe(2));
  server?.close();
  server?.closeAllConnections();
  for (let count = 0; count < 4; count += 1) {
    const response = await fetch("http://members/", { method: "POST", body: "hello", dispatcher });
    expect(await response.text()).toBe("peer1");
  }
});

test("gossipDispatcher rejects requests with STOPPED after its peer has stopped", async () => {
  const peer = await startPeer();
  await serveNames([peer]);
  const dispatcher = dispatcherOf(peer);
  await peer.stop();
  await expect(ask(dispatcher)).rejects.toMatchObject({ code: "STOPPED" });
});

test("gossipDispatcher avoids a member that answers with HTTP 500, and sends it requests again after it recovers", async () => {
  const peers = (await startCluster(3)) as [Peer, Peer, Peer];
  await serveNames(peers);
  const dispatchers = peers.slice(0, 2).map((peer) => dispatcherOf(peer));
  await expectAvoidedThenRestored(
    peers,
    dispatchers.map((dispatcher) => () => ask(dispatcher)),
  );
});

test.each([
  ["AbortError", 0],
  ["TimeoutError", 1],
])(
  "gossipDispatcher counts a request that its caller aborts with %s as %i failure(s) of the target member",
  async (name, failed) => {
    const [caller, member] = (await startCluster(2)) as [Peer, Peer];
    const [server] = await serveNames([member]);
    const ender = new AbortController();
    server
      ?.removeAllListeners("request")
      .on("request", () => ender.abort(new DOMException("", name)));
    await caller.waitFor(() => caller.members({ where: "http" }).size === 1);
    const options = { dispatcher: dispatcherOf(caller), signal: ender.signal };
    await expect(request("http://members/", options)).rejects.toMatchObject({ name });
    expect(caller.stats().callsReported).toEqual({ ok: 0, failed });
  },
);

test("gossipDispatcher calls peer.report() once, with the outcome failed, when a response breaks off after its headers", async () => {
  const peer = await startPeer();
  const [server] = await serveNames([peer]);
  server?.removeAllListeners("request").on("request", (_request, response) => response.write("a"));
  const report = vi.spyOn(peer, "report");
  const { body } = await request("http://members/", { dispatcher: dispatcherOf(peer) });
  server?.closeAllConnections();
  await expect(body.text()).rejects.toThrow();
  expect(report.mock.calls).toEqual([[peer.address, "failed"]]);
});

test.each([
  ["the caller's body stream fails", (body) => body.destroy(new Error("broke")), 0],
  [
    "the caller's body stream fails with ECONNRESET",
    (body) => body.destroy(Object.assign(new Error("aborted"), { code: "ECONNRESET" })),
    0,
  ],
  ["the caller's body stream closes early", (body) => body.destroy(), 0],
  ["the member resets the connection", (_, incoming) => incoming.socket.resetAndDestroy(), 1],
])(
  "gossipDispatcher counts a failed upload against the target member only if that member caused the failure: %s",
  async (_, end, failed) => {
    const [caller, member] = (await startCluster(2)) as [Peer, Peer];
    const [server] = await serveNames([member]);
    const body = new PassThrough();
    body.write("a");
    server?.removeAllListeners("request").on("request", (incoming) => end(body, incoming));
    await caller.waitFor(() => caller.members({ where: "http" }).size === 1);
    const options = { dispatcher: dispatcherOf(caller), method: "POST", body } as const;
    await expect(request("http://members/", options)).rejects.toThrow();
    expect(caller.stats().callsReported).toEqual({ ok: 0, failed });
  },
);

test("gossipDispatcher retries a request with a stream body at the next member if the first member is unreachable", async () => {
  const peers = (await startCluster(2)) as [Peer, Peer];
  const [gone, server] = await serveNames(peers);
  gone?.close();
  server?.removeAllListeners("request").on("request", (asked, answer) => asked.pipe(answer));
  await peers[1].waitFor(() => peers[1].members({ where: "http" }).size === 2);
  const dispatcher = dispatcherOf(peers[1]);
  for (let count = 0; count < 2; count += 1) {
    const options = { dispatcher, method: "POST", body: Readable.from(["a", "b"]) } as const;
    expect(await (await request("http://members/", options)).body.text()).toBe("ab");
  }
});

test("gossipDispatcher bypasses load balancing for a URL outside its configured origin, and does not call peer.report() for that request", async () => {
  const peer = await startPeer();
  await serveNames([peer]);
  const report = vi.spyOn(peer, "report");
  const dispatcher = gossipDispatcher(peer, { port: "none", origin: "HTTP://Members:80/" });
  onTestFinished(() => dispatcher.destroy());
  const { body } = await request(`http://127.0.0.1:${peer.info.metadata?.["http"]}`, {
    dispatcher,
  });
  await body.dump();
  expect(report).not.toHaveBeenCalled();
  await expect(ask(dispatcher)).rejects.toMatchObject({ code: "CALL_UNREACHABLE" });
});
