// Tests that a store holder whose event loop is blocked is replaced even before it is declared failed.

import { expect, test } from "vitest";
import { testEach } from "../../support/test-sets.js";
import { cluster, range, SHARDS } from "./cluster.js";

const heldShards = ({ running }) => running.map(({ peer }) => peer.storeStats()[0].own.heldShards);
const countAll = (store) => Promise.all(range(60).map((index) => store.increment(`k${index}`)));

testEach({ quick: [3], slow: [12] })(
  "in a cluster of %i, a paused store holder delays store calls by less than 1.5 s, and gets its shards back after it resumes",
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

testEach({ quick: ["crash"], slow: ["leave"] })(
  "a store's shards stay open when the members that took them over from a paused but still listed holder %s",
  async (ending) => {
    // The long ping period keeps the paused member listed. This imitates a member whose event loop is blocked while its
    // failure detector keeps running in a worker thread.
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

test("a store holder whose shards were taken over while its event loop was blocked serves no read from its stale copy", async () => {
  const { sim, store, stores, run } = await cluster(3);
  await run(countAll(store));
  sim.block(sim.peer(2));
  await run(countAll(store));
  const reads = Promise.all(range(60).map((index) => stores[2].get(`k${index}`)));
  await sim.runForAsync(20);
  sim.unblock(sim.peer(2));
  expect(await run(reads)).toEqual(range(60).fill(2));
});

test("a leaving store holder keeps its shard copies while the only other possible backup is paused but still listed", async () => {
  const { sim, store, run } = await cluster(3);
  await sim.runForAsync(3_000);
  sim.pause(sim.peer(2));
  await run(countAll(store));
  sim.leave(sim.peer(1));
  await sim.runForAsync(5);
  const acknowledged = [];
  for (const index of range(60))
    void store.set(`k${index}`, 0).then(() => acknowledged.push(index));
  await sim.runForAsync(200);
  expect(sim.peer(1).peer.runtime.features.stores.members.get("s").core.copies.all.size).toBe(
    SHARDS,
  );
  sim.resume(sim.peer(2));
  await sim.runForAsync(3_000);
  expect(acknowledged).toHaveLength(60);
  expect(sim.peer(1).isRunning).toBe(false);
});

testEach({
  quick: [
    ["one of two members is paused", 2, 1, {}],
    ["fewer than minMembers members would remain responsive", 3, 1, { minMembers: 3 }],
    ["probeTimeoutMs is raised to 2 s", 3, 1, { probeTimeoutMs: 2_000 }],
  ],
  slow: [["two of five members are paused", 5, 2, {}]],
})(
  "a store does not take over a paused holder's shards within 1.4 s, before the holder is declared failed, if %s",
  async (_, peers, stillCount, peerOptions) => {
    const { sim, store } = await cluster(peers, { peerOptions });
    await sim.runForAsync(3_000);
    // Compare only the total number of held shards, because the running members may still move shards between each
    // other.
    const heldInAll = () => heldShards(sim).reduce((sum, count) => sum + count);
    const before = heldInAll();
    for (const peer of sim.peers.slice(-stillCount)) sim.pause(peer);
    countAll(store).catch(() => {});
    await sim.runForAsync(1_400);
    expect(heldInAll()).toBe(before);
  },
);
