// Tests that a store holder whose event loop is blocked is replaced even before it is declared failed.

import { expect, test } from "vitest";
import { cluster, range, SHARDS } from "./cluster.js";

const heldShards = ({ running }) => running.map(({ peer }) => peer.storeStats()[0].own.heldShards);
const countAll = (store) => Promise.all(range(60).map((index) => store.increment(`k${index}`)));

test.each([3, 12])(
  "in a cluster of %i, a paused holder delays calls by less than 1.5 s, and gets its shards back later",
  async (peers) => {
    const { sim, store, stores, run, errors } = await cluster(peers);
    await run(countAll(store));
    await sim.runForAsync(3_000);
    const [before, startMs] = [heldShards(sim), sim.nowMs];
    const sick = before.findLastIndex((count) => count > 0);
    sim.pause(sim.peer(sick));
    await run(countAll(store));
    expect(sim.nowMs - startMs).toBeLessThan(1_500);
    sim.resume(sim.peer(sick));
    const counts = await run(countAll(stores[sick]));
    expect(counts.map(({ value }) => value)).toEqual(range(60).fill(3));
    await sim.runForAsync(5_000);
    expect(heldShards(sim)[sick]).toBe(0);
    await sim.runForAsync(10_000);
    expect([heldShards(sim).sort(), errors]).toEqual([before.sort(), []]);
  },
);

test.each(["leave", "crash"])(
  "the shards of a blocked holder stay open when the members that took them over %s",
  async (ending) => {
    // The long ping period keeps the blocked member listed, as a detector in a worker thread would.
    const { sim, store, run } = await cluster(5, { peerOptions: { pingPeriodMs: 60_000 } });
    await run(countAll(store));
    await sim.runForAsync(3_000);
    sim.pause(sim.peer(4));
    await run(countAll(store));
    for (const index of [3, 2]) {
      sim[ending](sim.peer(index));
      await sim.runForAsync(2_000);
      expect(sim.peer(0).peer.storeStats()[0].closedShards).toBe(0);
    }
    const counts = await run(countAll(store));
    expect(counts.map(({ value }) => value)).toEqual(range(60).fill(3));
  },
);

test("a holder that was replaced while still running serves no read from its stale copy", async () => {
  const { sim, store, stores, run } = await cluster(3);
  await run(countAll(store));
  sim.block(sim.peer(2));
  await run(countAll(store));
  const reads = Promise.all(range(60).map((index) => stores[2].get(`k${index}`)));
  await sim.runForAsync(20);
  sim.unblock(sim.peer(2));
  expect(await run(reads)).toEqual(range(60).fill(2));
});

test("a leaving holder keeps its copies while the only other backup is silent but not yet declared failed", async () => {
  const { sim, store, run } = await cluster(3);
  await sim.runForAsync(3_000);
  sim.pause(sim.peer(2));
  await run(countAll(store));
  sim.leave(sim.peer(1));
  await sim.runForAsync(5);
  const acknowledged = [];
  for (const index of range(60)) store.set(`k${index}`, 0).then(() => acknowledged.push(index));
  await sim.runForAsync(200);
  expect(sim.peer(1).peer.runtime.features.stores.members.get("s").core.copies.all.size).toBe(
    SHARDS,
  );
  sim.resume(sim.peer(2));
  await sim.runForAsync(3_000);
  expect(acknowledged).toHaveLength(60);
  expect(sim.peer(1).isRunning).toBe(false);
});

test.each([
  ["two of five stand still", 5, 2, {}],
  ["one of two stands still", 2, 1, {}],
  ["fewer than minMembers would be left", 3, 1, { minMembers: 3 }],
  ["probes may take longer", 3, 1, { probeTimeoutMs: 2_000 }],
])(
  "no shard is taken over before its holder is declared failed if %s",
  async (_, peers, stillCount, peerOptions) => {
    const { sim, store } = await cluster(peers, { peerOptions });
    await sim.runForAsync(3_000);
    // Compare only the total, because the running members may still move shards between each other.
    const heldInAll = () => heldShards(sim).reduce((sum, count) => sum + count);
    const before = heldInAll();
    for (const peer of sim.peers.slice(-stillCount)) sim.pause(peer);
    countAll(store).catch(() => {});
    await sim.runForAsync(1_400);
    expect(heldInAll()).toBe(before);
  },
);
