// Checks that common mistakes are refused, such as arguments in the style of Redis clients, or strings from
// `process.env` in place of numbers.

import { json, Peer } from "gossip";
import { runCoordinator } from "gossip/cron";
import { invalidator } from "gossip/events";
import { registerGossipResolver } from "gossip/grpc";
import { pubSubClient } from "gossip/pubsub";
import { createAdapter } from "gossip/socket.io";
import { gossipDispatcher } from "gossip/undici";
import * as v from "valibot";
import { expect, onTestFinished, test, vi } from "vitest";
import { errorOf, startPeer } from "../support/peers.js";

const nothing = () => {};
const SECRET = "hunter2";
const NUMBERS = { schema: v.number() };

function quote(value: unknown): never {
  throw new Error(`cannot take ${value}`);
}

async function setUp() {
  const warnings: string[] = [];
  const warn = (_: object, message: string) => warnings.push(message);
  const peer = await startPeer({ logger: { debug: nothing, info: nothing, warn, error: warn } });
  peer.handle("job", {}, nothing);
  return {
    peer,
    warnings,
    store: peer.store("cache"),
    map: peer.map("flags", NUMBERS),
    topic: peer.topic("news", NUMBERS),
    presence: peer.presence("users", { codec: json() }),
  };
}

/** Incorrect API calls. Each key is a substring of the warning or error that the call must cause. */
type Mistakes = Record<string, (parts: Awaited<ReturnType<typeof setUp>>) => unknown>;

const REFUSED: Mistakes = {
  "ttlMs or ifVersion, not a string": ({ store }) => store.set("key", SECRET, "EX", 60),
  "a finite number, not a string": ({ store }) => store.increment("key", SECRET),
  "the version is a string": ({ store }) => store.deleteIf("key", SECRET),
  "getOrSet needs a function": ({ store }) => store.getOrSet("key", SECRET),
  "cannot hold undefined": ({ store }) => store.getOrSet("key", nothing),
  "with prefix, not a string": ({ store }) => store.clear(SECRET),
  "it is a number: give a string": ({ store }) => store.set(42, SECRET),
  "it is an array: give a string": ({ store }) => store.delete([SECRET]),
  "ttlMs is 1000 (a string)": ({ store }) => store.set(SECRET, 1, { ttlMs: "1000" }),
  "ttlMs is a string": ({ store }) => store.touch("key", SECRET),
  "takes 1048576": ({ store }) => store.set(SECRET, SECRET.repeat(200_000)),
  "is full": ({ peer }) => peer.store("small", { maxBytes: 100 }).set("key", SECRET.repeat(200)),
  "JSON cannot hold": ({ store }) => store.set("key", { toJSON: () => quote(SECRET) }),
  "the codec cannot encode": ({ peer }) =>
    peer.store("coded", { codec: { encode: quote, decode: quote } }).set("key", SECRET),
  "the schema threw": ({ peer }) =>
    peer.store("typed", { schema: v.custom(quote) }).set("key", SECRET),
  "open the map with expireAfterMs": ({ map }) => map.set(SECRET, 1, "EX", 60),
  "does not match the schema": ({ map }) => map.set("key", SECRET, { seenBy: "all" }),
  "does not match the topic's schema": ({ topic }) => topic.send(SECRET),
  "the receiver is undefined": ({ peer }) => peer.request(undefined, "job"),
  "the name of a request": ({ peer }) => peer.requestAny(42),
  "a request was refused: a key": ({ peer }) => peer.requestOwner(42, "job"),
  "a shard was refused: a key": ({ peer }) => peer.shards("carts", { count: 1 }).request(42, "job"),
};

const THROWN: Mistakes = {
  "store.get calls no callback": ({ store }) => store.get("key", nothing),
  "store.delete takes one key": ({ store }) => store.delete("key", SECRET),
  "EX: give ttlMs": ({ store }) => store.set("key", 1, { EX: 60 }),
  "has no key that is a number": ({ map }) => map.get(42),
  "a prefix is not a pattern": ({ map }) => map.keys({ prefix: "user:*" }),
  "presence.set takes one key": ({ presence }) => presence.set("key", 1, "EX", 60),
  "publish must be an object": ({ topic }) => topic.publish(1, SECRET),
  "it calls no callback": ({ topic }) => topic.subscribe(nothing),
  "timeoutMs of request is a string": ({ peer }) =>
    peer.request(peer, "job", 1, { timeoutMs: "60000" }),
  "give true or false": ({ peer }) => peer.requestAny("job", 1, { idempotent: "false" }),
  'topic("room.*") expands no wildcard': ({ peer }) => peer.topic("room.*").subscribe(),
  'topic("room.>") expands no wildcard': ({ peer }) => peer.topic("room.>").subscribe(),
  'topic("room:*") expands no wildcard': ({ peer }) => peer.topic("room:*").subscribe(),
  "looks like a timestamp": ({ store }) => store.set("key", 1, { ttlMs: Date.now() + 60_000 }),
  "give a duration": ({ store }) => store.touch("key", Date.now()),
  "such as expiresAt - Date.now()": ({ peer }) => peer.store("dated", { ttlMs: Date.now() }),
  "use JSON.stringify": ({ peer }) => pubSubClient(peer).publish("news", { SECRET }),
};

test.each(Object.entries(REFUSED))(
  "a rejected API call logs one warning that does not reveal the caller's data (expected text: %s)",
  async (text, call) => {
    const parts = await setUp();
    // This call is not awaited. Vitest would fail the test if that caused an unhandled rejection.
    void call(parts);
    await errorOf(call(parts));
    expect(parts.warnings).toEqual([expect.stringContaining(text)]);
    expect(parts.warnings[0]).not.toContain(SECRET);
  },
);

test.each(Object.entries(THROWN))(
  "an API call with a likely mistake is refused without revealing the caller's data (expected text: %s)",
  async (text, call) => {
    const { message } = await errorOf(setUp().then(call));
    expect(message).toContain(text);
    expect(message).not.toContain(SECRET);
  },
);

test('a ttlMs of many years, and a topic name that contains "->", cause no warning about a likely mistake', async () => {
  const { peer, store, warnings } = await setUp();
  for (const ttlMs of [10 * 365 * 86_400_000, 100 * 365 * 86_400_000, Number.MAX_SAFE_INTEGER])
    await store.set("key", 1, { ttlMs });
  peer.topic("ada->bob");
  expect(warnings).toEqual([]);
});

test.each([undefined, { address: "127.0.0.1:0" }])(
  "new Peer(%o) throws an error that points to Peer.start",
  (options) => {
    expect(() => Reflect.construct(Peer, [options])).toThrow("await Peer.start(options)");
  },
);

test.each([runCoordinator, invalidator, registerGossipResolver, createAdapter, gossipDispatcher])(
  "%o throws an error that says to await the peer if it is given a promise instead of a peer",
  (call) => {
    const starting = new Promise(nothing);
    expect(() => call(starting)).toThrow(`${call.name} needs a peer, and got a promise: await`);
  },
);

test("a peer logs no misuse warning when store.delete or map.get is passed to forEach, or when a getOrSet loader throws", async () => {
  const { store, map, warnings } = await setUp();
  for (const keys of [["a", "b"], new Set(["a"])]) {
    keys.forEach(store.delete, store);
    keys.forEach(map.get, map);
  }
  await errorOf(store.getOrSet("key", () => map.set(42, 1)));
  expect(warnings).toEqual([]);
});

test("a peer without a logger emits only one process warning for rejected store calls whose error messages differ only in a number", async () => {
  const emit = vi.spyOn(process, "emitWarning").mockReturnValue();
  onTestFinished(() => emit.mockRestore());
  const store = (await startPeer()).store("cache");
  for (const ttlMs of [0, -1.5]) void store.set("key", 1, { ttlMs });
  expect(emit.mock.calls).toEqual([[expect.stringContaining("ttlMs is 0"), "GossipWarning"]]);
});
