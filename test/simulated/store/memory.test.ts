// Tests how stores behave near `maxBytes`, the heap limit or the container's memory limit.

import { describe, expect, test } from "vitest";
import { limitMemory } from "../../support/limited-memory.js";
import { cluster, range, SHARDS } from "./cluster.js";

const MIB = 2 ** 20;
const PAGE = "x".repeat(100_000);
const shareOf = ({ peer }) => peer.storeStats().at(-1).own;

/**
 * Tries to write `count` keys, and returns the keys that the store accepted. Asserts that every failed write fails with
 * STORE_FULL.
 */
async function fill({ run, store }, prefix, count, value = PAGE) {
  const stored = [];
  const write = (key) =>
    store.set(key, value).then(
      () => stored.push(key),
      ({ code }) => expect(code).toBe("STORE_FULL"),
    );
  for (let start = 0; start < count; start += 10)
    await run(Promise.all(range(10).map((index) => write(`${prefix}${start + index}`))));
  return stored;
}

async function missing({ run, store }, keys) {
  const values = await run(Promise.all(keys.map((key) => store.get(key))));
  return keys.filter((_, index) => values[index] === undefined);
}

describe("near the container's memory limit", () => {
  test("near the container's memory limit, a cache store evicts keys so that a non-evicting store can replicate all its keys and survive a crash", {
    tags: "slow",
  }, async () => {
    const all = await cluster(3);
    const containers = all.sim.peers.map(({ peer }) => limitMemory(peer, 36 * MIB));
    const [cache] = all.sim.peers.map(({ peer }) =>
      peer.runtime.features.stores.open("cache", { whenFull: "evict" }, SHARDS),
    );
    expect(await fill({ ...all, store: cache }, "page", 600)).toHaveLength(600);
    const sessions = await fill(all, "session", 80);
    all.sim.crash(all.sim.peer(2));
    await all.sim.runForAsync(3_000);
    expect([sessions.length, await missing(all, sessions)]).toEqual([80, []]);
    expect(Math.max(...containers.map(({ mostBytes }) => mostBytes))).toBeLessThan(28 * MIB);
    expect(all.errors).toEqual([]);
  });

  test("a store refuses writes while its backup is near the container's memory limit, and accepts them again after the limit is raised", async () => {
    const all = await cluster(2);
    const container = limitMemory(all.sim.peer(1).peer, 22 * MIB);
    const stored = await fill(all, "a", 150);
    expect(stored.length).toBeLessThan(90);
    expect(shareOf(all.sim.peer(1))).toMatchObject({ fullness: 1, isShortOfMemory: true });
    expect([all.errors[0].code, await missing(all, stored)]).toEqual(["STORE_FULL", []]);
    container.limitBytes *= 4;
    await all.sim.runForAsync(1_000);
    expect(await fill(all, "b", 20)).toHaveLength(20);
  });

  test("a restarted member near its container's memory limit does not take a store's shard copies until the limit is raised", {
    tags: "slow",
  }, async () => {
    const all = await cluster(2);
    const stored = await fill(all, "a", 400);
    all.sim.crash(all.sim.peer(1));
    all.sim.restart(all.sim.peer(1));
    const container = limitMemory(all.sim.peer(1).peer, 18 * MIB);
    all.open(all.sim.peer(1));
    await all.sim.runForAsync(5_000);
    expect(await missing(all, stored)).toEqual([]);
    expect(container.mostBytes).toBeLessThan(12 * MIB);
    container.limitBytes = 200 * MIB;
    await all.sim.runForAsync(20_000);
    expect(all.sim.peer(0).peer.storeStats()[0].shardsWithoutBackup).toBe(0);
  });
});

test.each([
  ["makes an evicting store evict keys", { whenFull: "evict" }, true],
  ["evicts no key from a non-evicting store", {}, false],
  [
    "evicts no key if memoryLimitBytes is set",
    { whenFull: "evict", peerOptions: { memoryLimitBytes: 1e9 } },
    false,
  ],
])(
  "reaching a memory limit that is shared with other processes %s, and no write is refused",
  async (_, options, evicts) => {
    const all = await cluster(2, options);
    for (const { peer } of all.sim.peers)
      peer.runtime.setup.environment.memory.shared = () => [{ usedBytes: 1e9, limitBytes: 1e9 }];
    expect(await fill(all, "a", 60)).toHaveLength(60);
    expect([all.sum("evictions") > 0, all.errors]).toEqual([evicts, []]);
  },
);

test("near the heap limit, a store refuses the last write of a large burst with STORE_FULL, but accepts a single write", async () => {
  const { sim, store, run } = await cluster(2);
  const { memory } = sim.peer(0).peer.runtime.setup.environment;
  memory.heap = () => ({ usedBytes: 90, youngBytes: 0, limitBytes: 100 });
  const write = (index) => store.set(`k${index}`, PAGE).catch(({ code }) => code);
  const results = await run(Promise.all(range(50).map(write)));
  expect([results[0], results.at(-1), await run(write(0))]).toEqual([true, "STORE_FULL", true]);
});

test.each([
  ["succeeds if the heap has enough free space for the burst", 0, true],
  ["fails with STORE_FULL if V8's young generation may need the free space", 4 * MIB, "STORE_FULL"],
])(
  "when the heap is nearly full, the last write in a burst of store writes %s",
  async (_, youngBytes, last) => {
    const { sim, store, run } = await cluster(2);
    const { memory } = sim.peer(0).peer.runtime.setup.environment;
    memory.heap = () => ({ usedBytes: 36 * MIB, youngBytes, limitBytes: 40 * MIB });
    const write = (index) => store.set(`k${index}`, PAGE).catch(({ code }) => code);
    expect((await run(Promise.all(range(50).map(write)))).at(-1)).toBe(last);
  },
);

test("a store with little data accepts writes and reports no memory shortage, even if other allocations have brought its process near the memory limits", async () => {
  const { sim, store, run } = await cluster(2);
  const { peer } = sim.peer(0);
  limitMemory(peer, 4_096 * MIB).otherBytes = 3_900 * MIB;
  peer.runtime.setup.environment.memory.heap = () => ({
    usedBytes: 9e8,
    youngBytes: 0,
    limitBytes: 1e9,
  });
  await run(Promise.all(range(80).map((index) => store.set(`k${index}`, PAGE))));
  expect(shareOf({ peer }).isShortOfMemory).toBe(false);
});

test("a store keeps its total capacity after one of its eight holders has left", {
  tags: "slow",
}, async () => {
  const all = await cluster(8, { maxBytes: 100_000 });
  const roomOf = () =>
    all.sim.running.reduce(
      (sum, peer) => sum + shareOf(peer).keys / shareOf(peer).fullness || sum,
      0,
    );
  await fill(all, "a", 100, "x".repeat(400));
  const room = roomOf();
  all.sim.leave(all.sim.peer(7));
  await all.sim.runForAsync(5_000);
  expect(roomOf() / room).toBeCloseTo(1, 2);
});

test("restarting the holders with a lower maxBytes drops no key from a non-evicting store", async () => {
  const all = await cluster(2);
  const stored = await fill(all, "a", 120);
  for (const peer of all.sim.peers) {
    all.sim.crash(peer);
    all.sim.restart(peer, { seeds: all.sim.running.map(({ address }) => address) });
    all.store = all.open(peer, { maxBytes: 10_000 });
    await all.sim.runForAsync(5_000);
  }
  expect(await missing(all, stored)).toEqual([]);
});

test.each(["crash", "leave"])(
  "an evicting store keeps its recently read keys when it evicts after a holder's %s",
  async (end) => {
    const all = await cluster(3, { whenFull: "evict", maxBytes: 300_000 });
    const value = "x".repeat(400);
    const popular = (await fill(all, "old", 450, value)).slice(0, 60);
    await all.sim.runForAsync(3_000);
    await missing(all, popular);
    await all.sim.runForAsync(3_000);
    all.sim[end](all.sim.peer(2));
    await all.sim.runForAsync(3_000);
    await fill(all, "new", 350, value);
    expect(all.sum("evictions")).toBeGreaterThan(150);
    expect(await missing(all, popular)).toEqual([]);
  },
);
