// Tests access to the keys of stores through the admin service.

import { randomBytes } from "node:crypto";
import { Code } from "@connectrpc/connect";
import { expect, test, vi } from "vitest";
import { browsed } from "../../../src/agent/admin/stores/browsed-store.js";
import { measureUsage } from "../../../src/agent/admin/stores/store-contents.js";
import { EventType } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { Eviction } from "../../../src/store/core/capacity/eviction.js";
import { eventually } from "../../support/eventually.js";
import { freePorts } from "../../support/hosts.js";
import { startCluster, startPeer } from "../../support/peers.js";
import { testEach } from "../../support/test-sets.js";
import { clientOf, firstOf, serve } from "../admin/clients.js";

const KEY = { store: "carts", key: "ada" };
const bytesValue = (size: number) =>
  ({ kind: { case: "data", value: new Uint8Array(size) } }) as const;
const first = (stream: AsyncIterable<unknown>) => stream[Symbol.asyncIterator]().next();

/**
 * Starts `count` holders of the store `carts`, and an admin client. The client is connected to an additional member,
 * which holds no shards.
 */
async function startHolders(count: number, options = {}) {
  const [agent, ...holders] = await startCluster(1 + count);
  const stores = holders.map((peer) => peer.store("carts", options));
  await Promise.all(stores.map((store) => store.ready()));
  await eventually(() => expect(agent.storeStats()[0].holders).toHaveLength(count));
  const client = clientOf(await serve(agent, { hasStoreAccess: true }));
  return { agent, holders, store: stores[0], client };
}

async function lastUsage(answers) {
  let last = { keys: Number.NaN };
  for await (const { usage } of answers) last = usage;
  return last;
}

const usageOf = (client, request = {}) =>
  lastUsage(client.measureStoreUsage({ store: "carts", ...request }));

/** Writes more data than the connection can buffer, so that an export must wait for its reader. */
async function fill(store): Promise<void> {
  for (let key = 0; key < 64; key += 1) await store.set(`${key}`, randomBytes(16_384));
}

test.each([
  ["--admin-stores", {}],
  ["--admin-token-file", { hasStoreAccess: true, token: "a-token-of-sixteen-letters" }],
  ["--read-only", { hasStoreAccess: true, isReadOnly: true }],
  ['"carts" is unknown, because no member holds it: is it "cart"?', { hasStoreAccess: true }],
])(
  "the admin service refuses all store calls if access is not permitted or the store is unknown, and creates no store (expected error text: %s)",
  async (missing, options) => {
    const peer = await startPeer();
    peer.store("cart");
    const client = clientOf(await serve(peer, options));
    for (const call of [
      "getStoreEntry",
      "setStoreEntry",
      "deleteStoreEntry",
      "importStore",
      "getStoreKeyPage",
    ])
      await expect(client[call](KEY)).rejects.toThrow(missing);
    for (const call of ["listStoreKeys", "exportStore", "measureStoreUsage"])
      await expect(first(client[call](KEY))).rejects.toThrow(missing);
    const noRedis = missing.includes("unknown") ? '"redis" is unknown' : missing;
    for (const call of ["getRedisKeyPage", "getRedisValuePage"])
      await expect(client[call]({})).rejects.toThrow(noRedis);
    await expect(first(client.measureRedisUsage({}))).rejects.toThrow(noRedis);
    expect(peer.storeStats().map(({ name }) => name)).toEqual(["cart"]);
  },
);

test("a store write through the admin service uses the store's default TTL, honours ifVersion, and still lets the agent open the store later", async () => {
  const options = { ttlMs: 3_600_000, whenFull: "evict" } as const;
  const { agent, store, client } = await startHolders(1, options);
  await client.setStoreEntry({ ...KEY, value: bytesValue(2 ** 20) });
  expect((await store.entry("ada")).expiresAt - Date.now()).toBeCloseTo(3_600_000, -5);
  const { version } = await client.getStoreEntry(KEY);
  const change = { ...KEY, value: bytesValue(1), ttl: {}, ifVersion: version };
  expect((await client.setStoreEntry(change)).written).toBe(true);
  expect((await client.setStoreEntry(change)).written).toBe(false);
  expect(await store.entry("ada")).toMatchObject({ value: Uint8Array.of(0), expiresAt: undefined });
  expect(await agent.store("carts", options).delete("ada")).toBe(true);
});

test("a store export through the admin service contains every key once, even if a holder stops during the export", async () => {
  const { agent, holders, store, client } = await startHolders(3);
  const keys = Array.from({ length: 2_000 }, (_, index) => `key ${index}`);
  await Promise.all(keys.map((key) => store.set(key, 1)));
  await eventually(() => expect(agent.storeStats()[0].shardsWithoutBackup).toBe(0));
  let file = "";
  for await (const { text, keys: count } of client.exportStore(KEY)) {
    if (count > 0) await holders[1].stop();
    file += text;
  }
  expect(file.match(/key \d+/g).sort()).toEqual(keys.sort());
});

testEach({
  quick: [["the only holder is replaced by an empty holder", 1]],
  slow: [["two of three holders crash", 3]],
})(
  "a store export through the admin service fails with DataLoss and omits its end marker if %s",
  async (_, count) => {
    const { agent, holders, store, client } = await startHolders(count, { onError: () => {} });
    await fill(store);
    await eventually(() => expect(agent.storeStats()[0].shardsWithoutBackup % 64).toBe(0));
    const read = async () => {
      for await (const { text, keys } of client.exportStore(KEY)) {
        expect(text).not.toContain('"end"');
        if (keys !== 1) continue;
        await Promise.all(holders.slice(0, 2).map((peer) => peer.stop()));
        if (count === 1) agent.store("carts");
      }
    };
    await expect(read()).rejects.toMatchObject({ code: Code.DataLoss });
  },
);

test("the admin method MeasureStoreUsage reports the same bytes as the holder counts, for JSON, binary and counter values", async () => {
  const { holders, store, client } = await startHolders(1);
  expect(await usageOf(client)).toMatchObject({ keys: 0, groups: [], largest: [] });
  await store.set("user:é", { name: "Zoë 😀", tags: [null, 1e21] });
  await store.set("blob/1", randomBytes(70_000));
  await store.increment("user:visits", 12);
  await Promise.all(Array.from({ length: 1_500 }, (_, index) => store.set(`id${index}`, "")));
  const { recordBytes } = holders[0].runtime.usable.stores.members.get("carts").core.usage;
  expect(await usageOf(client, { limit: 1 })).toMatchObject({
    keys: 1_503,
    bytes: recordBytes,
    groups: [{ kind: "no-prefix" }, { prefix: "blob/", keys: 1 }, { kind: "other", keys: 2 }],
    largest: [{ key: "blob/1", bytes: 70_107 }],
  });
  expect((await usageOf(client, { prefix: "user:" })).keys).toBe(2);
});

testEach({
  quick: [["skips keys that are deleted during the scan", "clear"]],
  slow: [
    ["counts every key once if a holder stops during the scan", "stop one"],
    ["fails with STATE_LOST if the store loses keys during the scan", "stop two"],
  ],
})(
  "the admin service's scan of a store's memory usage reports its progress, and %s",
  async (_, fault) => {
    const { agent, holders, store } = await startHolders(3, { onError: () => {} });
    await Promise.all(Array.from({ length: 200 }, (_, index) => store.set(`${index}`, 1)));
    await eventually(() => expect(agent.storeStats()[0].shardsWithoutBackup).toBe(0));
    // Call the scan directly instead of through the admin service. With no connection to buffer its output, the scan
    // pauses at its first progress report.
    const visited = browsed(agent.runtime.usable.stores.visit("carts"));
    const scan = measureUsage(
      agent,
      visited,
      { prefix: "", limit: 0 },
      new AbortController().signal,
    );
    expect((await scan.next()).value).toEqual({ keys: expect.any(Number) });
    if (fault === "clear") await store.clear();
    else await Promise.all(holders.slice(fault === "stop one" ? 2 : 1).map((peer) => peer.stop()));
    const result = lastUsage(scan);
    if (fault === "stop two") await expect(result).rejects.toMatchObject({ code: "STATE_LOST" });
    else if (fault === "clear") expect((await result).keys).toBeLessThan(10);
    else expect((await result).keys).toBe(200);
  },
);

test("the admin method GetStoreKeyPage returns sorted pages that together list each key with the prefix once", async () => {
  const { store, client } = await startHolders(1);
  const keys = Array.from({ length: 50 }, (_, index) => `a:${index}`).sort();
  await Promise.all([...keys, "b"].map((key) => store.set(key, 1)));
  const page = (after) => client.getStoreKeyPage({ ...KEY, prefix: "a:", after, limit: 20 });
  expect(await page("")).toMatchObject({ keys: keys.slice(0, 20), remaining: 30 });
  expect(await page(keys[19])).toMatchObject({ keys: keys.slice(20, 40), remaining: 10 });
  expect(await page(keys[39])).toMatchObject({ keys: keys.slice(40), remaining: 0 });
});

test.each([
  [false, { hasStoreAccess: true }],
  [false, { hasStoreBrowsing: true }],
  [false, { hasStoreAccess: true, hasStoreBrowsing: true, isReadOnly: true }],
  [true, { hasStoreAccess: true, hasStoreBrowsing: true }],
])(
  "the admin method GetHealth reports storeBrowsing as %s for the admin options %o",
  async (storeBrowsing, options) => {
    const client = clientOf(await serve(await startPeer(), options));
    expect(await client.getHealth({})).toMatchObject({ storeBrowsing });
  },
);

test("the admin service does not log an error when a client aborts a store export", async () => {
  const peer = await startPeer();
  await fill(peer.store("carts"));
  const logger = { debug: vi.fn(), info: vi.fn(), warn: vi.fn(), error: vi.fn() };
  const client = clientOf(await serve(peer, { hasStoreAccess: true, logger }), "connect");
  await firstOf((options) => client.exportStore(KEY, options));
  await eventually(() => expect(logger.debug.mock.calls.join()).toContain("broke off"));
  expect(logger.error).not.toHaveBeenCalled();
});

test("reading a store key through the admin service waits until the agent has joined, and then distinguishes an unknown store from an absent key", async () => {
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  const agent = await startPeer({ seeds: [address] });
  const client = clientOf(await serve(agent, { hasStoreAccess: true }));
  const failures = ["carts", "other"].map((store) =>
    client.getStoreEntry({ ...KEY, store }).catch(({ code }) => code),
  );
  await client.getHealth({});
  (await startPeer({ address, seeds: [agent.address] })).store("carts");
  expect(await Promise.all(failures)).toEqual([Code.NotFound, Code.FailedPrecondition]);
});

test("the admin method WatchEvents includes store move events only if withStores is set, even at a member that holds no shards", {
  tags: "slow",
}, async () => {
  const { holders, client } = await startHolders(2);
  const latestEvents = async (request) => {
    const events = [];
    for await (const { event } of client.watchEvents({ pastOnly: true, ...request }))
      events.push(event);
    return events;
  };
  await holders[1].leave();
  const move = expect.objectContaining({ type: EventType.STORE_MOVED, state: "hand-over" });
  await expect.poll(() => latestEvents({ latest: 100, withStores: true })).toContainEqual(move);
  expect(await latestEvents({ latest: 100 })).not.toContainEqual(move);
  expect(await latestEvents({ latest: 1 })).toHaveLength(1);
});

test("reads through the admin service count neither as hits or misses, nor as uses that delay an eviction", async () => {
  const { store, client } = await startHolders(1, { whenFull: "evict" });
  await store.set("ada", 1);
  const onRead = vi.spyOn(Eviction.prototype, "onRead");
  await client.getStoreEntry(KEY);
  await expect(client.getStoreEntry({ ...KEY, key: "absent" })).rejects.toThrow("has no key");
  expect(await usageOf(client)).toMatchObject({ keys: 1 });
  for await (const _ of client.exportStore({ store: "carts" }));
  expect((await client.listStores({})).stores).toMatchObject([{ hits: 0, misses: 0 }]);
  expect(onRead).not.toHaveBeenCalled();
  await store.get("ada");
  expect(onRead).toHaveBeenCalled();
});
