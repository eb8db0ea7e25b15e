// Checks that a degraded member makes only its own calls fail, and not those of other members.

import { expect, test } from "vitest";
import { Simulator } from "../../../src/simulator/index.js";
import { hashOf, shardOf } from "../../../src/store/core/model/store-frames.js";
import { callsBeside, every, SICKNESSES, workInSlices } from "../../support/sick-member.js";
import { cluster, range } from "./cluster.js";

const KEYS = range(100).map((index) => `k${index}`);

test.each(Object.entries(SICKNESSES))(
  "store calls of healthy members do not fail when another member has %s",
  async (_, sickness) => {
    expect(await callsBeside(sickness)).toEqual([]);
  },
);

/**
 * Returns a cluster with one holder, a writer and a reader. The reader has cached all of `KEYS`, and keeps its lease
 * alive by polling another key.
 */
async function withReader() {
  const { sim, stores, run } = await cluster(3, { holderCount: 1 });
  const [, writer, reader] = stores;
  for (const _ of range(2)) await run(Promise.all(KEYS.map((key) => reader.get(key))));
  every(sim, 50, () => sim.peer(2).host.work(0, () => reader.get("other")));
  const writeSequentially = async (keys: string[]) => {
    const startMs = sim.nowMs;
    for (const key of keys) await writer.set(key, 1);
    return sim.nowMs - startMs;
  };
  const usesCache = async () => {
    const { cache } = sim.peer(2).peer.runtime.features.stores.members.get("s").core;
    await sim.runForAsync(300);
    const { hitCount } = cache;
    await sim.runForAsync(1_000);
    return cache.hitCount > hitCount;
  };
  return { sim, run, writeInTurn: writeSequentially, usesCache };
}

test.each([20, 100])(
  "a member that blocks its event loop for %i ms at a time temporarily loses its near cache, so that other members' writes stay fast",
  async (sliceMs) => {
    const { sim, run, writeInTurn, usesCache } = await withReader();
    workInSlices(sliceMs)({ sim, sick: sim.peer(2) });
    expect(await run(writeInTurn(KEYS))).toBeLessThan(1_000);
    expect(await usesCache()).toBe(false);
    await sim.runForAsync(10_000);
    expect(await usesCache()).toBe(true);
  },
);

test("a member keeps its near cache after a single 100 ms pause, even if that pause delayed many writes by other members", async () => {
  const { sim, run, writeInTurn, usesCache } = await withReader();
  sim.pause(sim.peer(2));
  sim.after(100, () => sim.resume(sim.peer(2)));
  for (const index of range(20)) sim.after(index, () => writeInTurn([KEYS[index]]));
  await run(writeInTurn(KEYS));
  expect(await usesCache()).toBe(true);
});

test("a store holder that was declared failed does not serve a value that has since been deleted, even if it can still reach one member", async () => {
  const shards = 5;
  const sim = new Simulator({ seed: 4, peers: 5, start: "converged" });
  // The member that stays reachable holds nothing. Otherwise it would become the backup, and take nothing over.
  const stores = sim.peers.map(({ peer, index }) =>
    peer.runtime.features.stores.open("s", { hold: index !== 2 }, shards),
  );
  const keys = KEYS.slice(0, 24);
  await sim.runForAsync(3_000);
  for (const key of keys) stores[0].set(key, 1);
  await sim.runForAsync(500);
  const holder = sim.peer(0);
  const others = [1, 3, 4].map((index) => sim.peer(index));
  const { directory } = holder.peer.runtime.features.stores.members.get("s");
  const isOwn = (key) => directory.holderOf(shardOf(hashOf(key), shards)) === holder.address;
  const ownKeys = keys.filter(isOwn);
  // Keep the holder's read lease alive with regular reads.
  every(sim, 50, () => stores[0].get(ownKeys[0]).catch(() => {}));
  sim.refuse(others, [holder]);
  sim.partition(others, [holder]);
  while (sim.peer(1).listSize === 5 && sim.nowMs < 30_000) await sim.runForAsync(10);
  expect(sim.peer(1).listSize).toBe(4);
  const deleted = [];
  const reads = [];
  const deleteAndRead = async (key: string) => {
    deleted.push(await stores[1].delete(key));
    reads.push(await stores[0].get(key));
  };
  for (const key of ownKeys) deleteAndRead(key).catch(() => {});
  await sim.runForAsync(1_000);
  expect(deleted).toContain(true);
  expect(reads).not.toContain(1);
});

test.each([
  ["crash", false],
  ["killHost", true],
] as const)(
  "a shard's new holder delays writes until the old holder's read lease expires, but only if the old holder may still be running (fault: %s, waits: %s)",
  async (fault, waits) => {
    const { sim, store, run } = await cluster(3);
    await sim.runForAsync(3_000);
    sim[fault](sim.peer(2));
    sim.runUntil(() => sim.peer(0).listSize < 3, { withinMs: 20_000 });
    const failedAtMs = sim.nowMs;
    await run(Promise.all(KEYS.map((key) => store.set(key, 1))));
    expect(sim.nowMs - failedAtMs > 250).toBe(waits);
  },
);
