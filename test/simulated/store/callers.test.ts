// A member that holds nothing cannot hold up a failover, and still reads nothing stale.

import { expect, test } from "vitest";
import { cluster, range } from "./cluster.js";

const KEYS = range(40).map((index) => `k${index}`);
const countAll = (store) => Promise.all(KEYS.map((key) => store.increment(key)));

/** Members 0 to 3 hold the store, and member 4 only calls it. Each key is 1. */
async function withCaller(options = {}) {
  const world = await cluster(5, { holderCount: 4, ...options });
  await world.run(countAll(world.store));
  await world.sim.runForAsync(3_000);
  return world;
}

test("a paused caller delays a failover by one lease, and may then become a holder", async () => {
  const { sim, store, run, open, errors } = await withCaller();
  const startMs = sim.nowMs;
  sim.pause(sim.peer(4));
  sim.crash(sim.peer(3));
  await run(countAll(store));
  expect(sim.nowMs - startMs).toBeLessThan(1_000);
  sim.resume(sim.peer(4));
  const counts = await run(countAll(open(sim.peer(4))));
  expect([counts.map(({ value }) => value), errors]).toEqual([KEYS.map(() => 3), []]);
});

test.each([
  ["its near cache", {}],
  ["the replaced holder", { nearCacheBytes: 0 }],
])("a caller that has missed a failover reads no old value from %s", async (_, options) => {
  // The long period keeps all members listed, so the sides do not become two clusters.
  const { sim, store, stores } = await withCaller({
    ...options,
    peerOptions: { pingPeriodMs: 60_000 },
  });
  const [written, stale] = [new Set(), new Set()];
  const readAll = () => {
    for (const key of KEYS) {
      const isWritten = written.has(key);
      stores[4].get(key).then(
        (value) => isWritten && value === 1 && stale.add(key),
        () => {},
      );
    }
    return sim.runForAsync(50);
  };
  for (const _ of range(6)) await readAll();
  sim.partition(sim.peers.slice(0, 3), sim.peers.slice(3));
  for (const key of KEYS) store.increment(key).then(() => written.add(key));
  for (const _ of range(50)) await readAll();
  expect([written.size, [...stale]]).toEqual([KEYS.length, []]);
});

test("a caller that reads ten times a second keeps its near cache", async () => {
  const { sim, stores } = await withCaller();
  const hitsAfter = async (reads) => {
    for (const _ of range(reads)) await Promise.all([stores[4].get("k0"), sim.runForAsync(100)]);
    return sim.peer(4).peer.storeStats()[0].own.nearCacheHits;
  };
  await hitsAfter(5);
  // All leases end meanwhile.
  await sim.runForAsync(1_000);
  const before = await hitsAfter(5);
  expect(await hitsAfter(20)).toBe(before + 20);
});
