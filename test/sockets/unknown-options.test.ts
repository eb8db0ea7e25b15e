// Checks that the API methods listed here warn about an option that they ignore, even if another method accepts that
// option.

import { createServer } from "node:http";
import { defineRequest, type Peer } from "gossip";
import { runCoordinator } from "gossip/cron";
import { healthHandler, shutDown, shutDownOnSignal } from "gossip/http";
import { peerMetrics } from "gossip/metrics";
import { createAdapter } from "gossip/socket.io";
import { gossipDispatcher } from "gossip/undici";
import { expect, onTestFinished, test, vi } from "vitest";
import { startPeer } from "../support/peers.js";

const nothing = () => {};
const bytes = new Uint8Array(1);

const CALLS: Record<string, (peer: Peer, options: object) => unknown> = {
  members: (peer, options) => peer.members(options),
  watch: (peer, options) => peer.watch(options),
  waitFor: (peer, options) => peer.waitFor(() => true, options),
  events: (peer, options) => peer.events(options),
  owner: (peer, options) => peer.owner("key", options),
  owners: (peer, options) => peer.owners("key", options),
  isOwner: (peer, options) => peer.isOwner("key", options),
  moves: (peer, options) => peer.moves({ keys: [], ...options }),
  update: (peer, options) => peer.update({}, { seenBy: 0, ...options }),
  ready: (peer, options) => peer.ready(options),
  cordon: (peer, options) => peer.cordon("", options),
  addSeed: (peer, options) => peer.addSeed(peer.address, options).catch(nothing),
  askLinks: (peer, options) => peer.askLinks(peer.address, options),
  handle: (peer, options) => peer.handle("name", options, nothing),
  request: (peer, options) => peer.request(peer.address, "echo", 1, options),
  requestAny: (peer, options) => peer.requestAny("echo", 1, options),
  requestOwner: (peer, options) => peer.requestOwner("key", "echo", 1, options),
  ask: (peer, options) => peer.ask("name", 1, options),
  topic: (peer, options) => peer.topic("name", options),
  "topic's retain": (peer, retain) => peer.topic("name", { retain }),
  "topic.publish": (peer, options) => peer.topic("name").publish(bytes, options),
  "topic.send": (peer, options) => peer.topic("name").send(bytes, options),
  "topic.subscribe": (peer, options) => peer.topic("name").subscribe(options),
  "subscription.ready": (peer, options) => peer.topic("name").subscribe().ready(options),
  subscribe: (peer, options) => peer.subscribe("name.*", options),
  flush: (peer, options) => peer.flush(options),
  shards: (peer, options) => peer.shards("name", { count: 1, ...options }),
  "shards.handle": (peer, options) =>
    peer.shards("name", { count: 1, open: nothing }).handle("name", options, nothing),
  "shards.request": (peer, options) =>
    peer
      .shards("name", { count: 1 })
      .request("key", "name", 1, { timeoutMs: 1, ...options })
      .catch(nothing),
  singleton: (peer, options) => peer.singleton("name", nothing, options),
  presence: (peer, options) => peer.presence("name", options),
  "presence.entries": (peer, options) => peer.presence("name").entries(options),
  "presence.watch": (peer, options) => peer.presence("name").watch(options),
  "presence.ready": (peer, options) => peer.presence("name").ready(options),
  map: (peer, options) => peer.map("name", options),
  "map.set": (peer, options) => peer.map("name").set("key", bytes, { seenBy: "all", ...options }),
  "map.entries": (peer, options) => peer.map("name").entries(options),
  "map.watch": (peer, options) => peer.map("name").watch(options),
  "map.ready": (peer, options) => peer.map("name").ready(options),
  peerMetrics,
  runCoordinator,
  healthHandler,
  createAdapter,
  gossipDispatcher: (peer, options) => gossipDispatcher(peer, { port: 80, ...options }),
};

async function loggingPeer() {
  const warnings: string[] = [];
  const warn = (_: object, message: string) => warnings.push(message);
  const peer = await startPeer({ logger: { debug: nothing, info: nothing, warn, error: warn } });
  peer.handle("echo", {}, (task) => task);
  return { peer, warnings };
}

test.each(Object.entries(CALLS))(
  "%s logs a warning when it is given an unknown option",
  async (name, call) => {
    const { peer, warnings } = await loggingPeer();
    await call(peer, { port80: 1 });
    const named = { isOwner: "owner", "map.set": "map" }[name] ?? name.split(".").at(-1);
    expect(warnings.filter((each) => each.includes("port80"))).toEqual([
      expect.stringContaining(`${named} ignores the option port80`),
    ]);
  },
);

test("maxWaiting without concurrency, and the option `where` in repeated request() calls, each cause one warning", async () => {
  const { peer, warnings } = await loggingPeer();
  peer.handle("job", { maxWaiting: 1 }, nothing);
  for (const where of ["a=b", "c=d"]) await peer.request(peer.address, "job", 1, { where });
  expect(warnings).toEqual([
    expect.stringMatching(/maxWaiting of "job".*concurrency/),
    expect.stringContaining("request ignores the option where"),
  ]);
});

test("without a logger, a misspelt option causes one process warning that suggests the right name", () => {
  const emit = vi.spyOn(process, "emitWarning").mockReturnValue();
  onTestFinished(() => emit.mockRestore());
  for (const name of ["a", "b"]) defineRequest(name, { shema: 1 });
  const message = "defineRequest ignores the option shema: is it schema?";
  expect(emit.mock.calls).toEqual([[message, "GossipWarning"]]);
});

test("shutDownOnSignal() and shutDown() refuse an HTTP server in place of their options", async () => {
  const peer = await startPeer();
  expect(() => shutDownOnSignal(peer, createServer())).toThrow("{ servers: [server] }");
  await expect(shutDown(peer, createServer())).rejects.toThrow("{ servers: [server] }");
});
