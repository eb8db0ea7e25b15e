// Checks that the API methods listed here refuse an option that they do not know, even if another method accepts that
// option.

import { createServer } from "node:http";
import { defineRequest, type Peer } from "gossip";
import { runCoordinator } from "gossip/cron";
import { sessionStore } from "gossip/express-session";
import { healthHandler, shutDown, shutDownOnSignal } from "gossip/http";
import { peerMetrics } from "gossip/metrics";
import { expressRateLimitStore } from "gossip/rate-limit";
import { createAdapter } from "gossip/socket.io";
import { resumableStreams } from "gossip/streams";
import { gossipDispatcher } from "gossip/undici";
import { expect, test } from "vitest";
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
  addSeed: (peer, options) => peer.addSeed(peer.address, options),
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
    peer.shards("name", { count: 1 }).request("key", "name", 1, { timeoutMs: 1, ...options }),
  "streams.read": (peer, options) => resumableStreams(peer).read("id", options),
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
  store: (peer, options) => peer.store("name", options),
  "store.set": (peer, options) => peer.store("name").set("key", 1, options),
  "store.touch": (peer, options) => peer.store("name").touch("key", 1, options),
  "store.clear": (peer, options) => peer.store("name").clear(options),
  "store.ready": (peer, options) => peer.store("name").ready(options),
  "a starting peer's store": (peer, options) =>
    expressRateLimitStore(Promise.resolve(peer), options),
  defineRequest: (_, options) => defineRequest("name", options),
  runCoordinator,
  healthHandler,
  createAdapter,
  shutDownOnSignal,
  gossipDispatcher: (peer, options) => gossipDispatcher(peer, { port: 80, ...options }),
};

async function errorOf(call) {
  const peer = await startPeer();
  peer.handle("echo", {}, (task) => task);
  return await (async () => call(peer))().then(nothing, (error) => error);
}

test.each(Object.entries(CALLS))("%s refuses an unknown option", async (_, call) => {
  expect(await errorOf((peer) => call(peer, { port80: 1 }))).toMatchObject({
    code: "INVALID_OPTION",
    message: expect.stringContaining("has no option port80"),
  });
});

test.each([
  ["a misspelt option", "is it schema?", () => defineRequest("a", { shema: 1 })],
  [
    "maxWaiting alone",
    "needs concurrency",
    (peer) => peer.handle("job", { maxWaiting: 1 }, nothing),
  ],
  [
    "where without a key",
    "give a key",
    (peer) => peer.request(peer.address, "echo", 1, { where: "a=b" }),
  ],
  ["a timeout as text", "give a number", (peer) => peer.ready({ timeoutMs: "5" })],
  ["a wildcard as a topic", "peer.subscribe", (peer) => peer.topic("room.*")],
  ["a number as a map's key", "give a string", (peer) => peer.map("name").get(1)],
  ["a prefix for sessions", "give name", (peer) => sessionStore(peer, { prefix: "shop:" })],
])("%s is refused with the advice: %s", async (_, advice, call) => {
  expect((await errorOf(call))?.message).toContain(advice);
});

test.each([
  ["NX", "ifVersion: 0", (store) => store.set("key", 2, { NX: true })],
  ["XX", "ifVersion", (store) => store.set("key", 2, { XX: true })],
  ["EX", "ttlMs", (store) => store.set("key", 2, { EX: 60 })],
  ["PXAT", "ttlMs", (store) => store.set("key", 2, { PXAT: 60 })],
  ["ttl", "ttlMs", (store) => store.set("key", 2, { ttl: 60 })],
  ["the flags of ioredis", "give ttlMs", (store) => store.set("key", 2, "EX", 60)],
  ["a timestamp as ttlMs", "a duration", (store) => store.set("key", 2, { ttlMs: Date.now() })],
  ["a Set", "loses the Set at roles", (store) => store.set("key", { roles: new Set() })],
  ["a version for delete", "deleteIf", (store) => store.delete("key", { ifVersion: 7 })],
  ["a second key", "one key", (store) => store.delete("key", "other")],
  ["a callback", "no callback", (store) => store.take("key", nothing)],
  ["an unset prefix", "is undefined", (store) => store.clear({ prefix: undefined })],
  ["a pattern as a prefix", "not a pattern", (store) => store.clear({ prefix: "k*" })],
])("a store rejects %s, says %j, and changes nothing", async (_, advice, call) => {
  const store = (await startPeer()).store("name");
  await store.set("key", 1);
  await expect(call(store)).rejects.toThrow(advice);
  expect(await store.get("key")).toBe(1);
});

test("shutDownOnSignal() and shutDown() refuse an HTTP server in place of their options", async () => {
  const peer = await startPeer();
  expect(() => shutDownOnSignal(peer, createServer())).toThrow("{ servers: [server] }");
  await expect(shutDown(peer, createServer())).rejects.toThrow("{ servers: [server] }");
});
