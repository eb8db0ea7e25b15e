// Tests the resource use of a store that is long-running, idle or large.

import { afterEach, expect, test, vi } from "vitest";
import { MeshCore } from "../../../src/mesh/core/mesh-core.js";
import { testEach } from "../../support/test-sets.js";
import { cluster, range, SHARDS } from "./cluster.js";

const KEYS = 16_000;
const coreOf = ({ peer }, name = "s") => peer.runtime.features.stores.members.get(name).core;

afterEach(() => vi.restoreAllMocks());

/** Starts a single holder with a store of 16,000 keys in three shards. */
async function largeStore(options = {}) {
  const { sim, run } = await cluster(1);
  const store = sim.peer(0).peer.runtime.features.stores.open("large", options, 3);
  await run(Promise.all(range(KEYS).map((key) => store.set(`${key}`, 1))));
  const core = coreOf(sim.peer(0), "large");
  const tables = Array.from(core.copies.all.values(), ({ copy }) => copy.records);
  return { sim, run, store, core, tables };
}

/**
 * Counts how many of the shard tables are empty after each event that a peer's state machine processes. Returns the set
 * that collects these counts.
 */
function watchEmptied(tables) {
  const counts = new Set([0]);
  const { nextTimeoutMs } = MeshCore.prototype;
  vi.spyOn(MeshCore.prototype, "nextTimeoutMs").mockImplementation(function () {
    counts.add(tables.filter(({ valueCount }) => valueCount === 0).length);
    return nextTimeoutMs.call(this);
  });
  return counts;
}

testEach({ quick: [{}], slow: [{ dataDir: "disk" }] })(
  "the write results that a store keeps to deduplicate retries expire after about a minute, even if shards keep moving (peer options: %o)",
  async (peerOptions) => {
    const { sim, store, run, open } = await cluster(3, { peerOptions });
    await run(Promise.all(range(50).map((key) => store.set(`${key}`, 1))));
    const haveReceipts = [];
    for (const count of range(5)) {
      const node = sim.peer(count % 3);
      sim.leave(node);
      await sim.runForAsync(5_000);
      sim.restart(node, { seeds: sim.running.map(({ address }) => address) });
      open(node);
      await sim.runForAsync(13_000);
      haveReceipts.push(sim.running.some((each) => coreOf(each).usage.receiptBytes > 0));
    }
    expect(haveReceipts).toEqual([true, true, true, false, false]);
  },
);

test.each([
  [1, 1],
  [3, 4],
])(
  "three idle stores in a cluster of %i share one timer per member, which fires %i times per second",
  async (members, wakeUps) => {
    const { sim } = await cluster(members);
    for (const name of ["second", "third"]) {
      await sim.runForAsync(130);
      for (const { peer } of sim.peers) peer.runtime.features.stores.open(name, {}, SHARDS);
    }
    await sim.runForAsync(70_000);
    const onTimeout = vi.spyOn(MeshCore.prototype, "onTimeout");
    await sim.runForAsync(20_000);
    expect(onTimeout.mock.calls.length / 20 / sim.peers.length).toBeCloseTo(wakeUps, 0);
  },
);

test("a store's clear() empties large shards one at a time to avoid blocking, and does not erase writes issued after the call", {
  tags: "slow",
}, async () => {
  const { run, store, core, tables } = await largeStore();
  const emptied = watchEmptied(tables);
  await run(store.clear());
  expect([...emptied]).toEqual([0, 1, 2, 3]);
  await run(Promise.all([store.clear(), ...range(20).map((key) => store.set(`${key}`, 2))]));
  expect(core.holder.keyCount).toBe(20);
});

test("when all keys of a large store expire together, the store empties its shards one at a time", async () => {
  const { sim, tables } = await largeStore({ ttlMs: 5_000 });
  const emptied = watchEmptied(tables);
  await sim.runForAsync(8_000);
  expect([...emptied]).toEqual([0, 1, 2, 3]);
});

test("a write to a store that is full of tombstones frees space by dropping the tombstones of only one shard", async () => {
  const { run, store, tables } = await largeStore({ maxBytes: 5_000_000 });
  await run(store.clear());
  const sizes = tables.map(({ size }) => size);
  const hasShrunk = ({ size }, index) => size < sizes[index];
  for (let key = 0; !tables.some(hasShrunk); key += 1)
    await run(store.set(`new ${key}`, "v".repeat(50_000)));
  expect(tables.filter(hasShrunk)).toHaveLength(1);
});
