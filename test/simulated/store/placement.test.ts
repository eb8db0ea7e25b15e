// Tests where a running store places its copies, and when it moves them.

import { expect, test } from "vitest";
import { limitMemory } from "../../support/limited-memory.js";
import { testEach } from "../../support/test-sets.js";
import { cluster, range, SHARDS } from "./cluster.js";

const MIB = 2 ** 20;
const memberOf = ({ peer }) => peer.runtime.features.stores.members.get("s");
const copyCounts = ({ running }) => running.map((peer) => memberOf(peer).core.copies.all.size);
const fill = (store, count, bytes = 10_000, prefix = "") =>
  Promise.all(range(count).map((key) => store.set(`${prefix}${key}`, new Uint8Array(bytes))));

/** Returns a cluster with `running` members. Another `later` members are stopped until the test calls `join`. */
async function clusterWithLaterMembers(running, later, options) {
  const world = await cluster(running + later, options);
  const { sim, open } = world;
  for (const peer of sim.peers.slice(running)) sim.leave(peer);
  await sim.runForAsync(15_000);
  const join = (index) => {
    sim.restart(sim.peer(index), { seeds: sim.running.map(({ address }) => address) });
    return open(sim.peer(index));
  };
  return { ...world, join };
}

test("a member that joins two healthy holders of a large store gets its share of the shards only after about a minute", {
  tags: "slow",
}, async () => {
  const { sim, store, run, join } = await clusterWithLaterMembers(2, 1);
  await run(fill(store, 300));
  join(2);
  await sim.runForAsync(55_000);
  expect(copyCounts(sim)).toEqual([SHARDS, SHARDS, 0]);
  await sim.runForAsync(10_000);
  expect(copyCounts(sim).sort()).toEqual([10, 11, 11]);
  expect(memberOf(sim.peer(2)).core.holder.shardCount).toBeGreaterThan(3);
});

test("a store's holder reuses its plan for placing shard copies if the plan's inputs have not changed", {
  tags: "slow",
}, async () => {
  const { sim, join } = await clusterWithLaterMembers(2, 1);
  // Slow this member's network, so that its answers are delayed. A holder that has asked the member to drop a copy
  // keeps listing that copy until the answer arrives.
  sim.narrow(sim.peer(1), 2);
  const { planning } = memberOf(sim.peer(0)).core.holder.mover;
  const planAt = planning.planAt.bind(planning);
  const wereKept = new Set();
  planning.planAt = (now) => {
    const plan = planAt(now);
    wereKept.add(planAt(now) === plan);
    return plan;
  };
  join(2);
  await sim.runForAsync(10_000);
  expect([...wereKept]).toEqual([true]);
});

test("while a store's shard is copied to a new member, the shard keeps its backup, writes succeed, and ready() resolves", async () => {
  const { sim, store, run, join } = await clusterWithLaterMembers(2, 1, { timeoutMs: 2_000 });
  await run(fill(store, 800, 20_000));
  join(2);
  await sim.runForAsync(59_000);
  for (const peer of sim.peers) sim.narrow(peer, 500);
  while (memberOf(sim.peer(2)).core.usage.recordBytes === 0) await sim.runForAsync(100);
  await run(store.ready({ timeoutMs: 3_000 }));
  expect(sim.peer(0).peer.storeStats()[0].shardsWithoutBackup).toBe(0);
  while (!memberOf(sim.peer(0)).directory.isAtRest(SHARDS)) await run(fill(store, 30, 1, "small"));
});

test("when a store's holder leaves, its data is transferred about once, and each shard has at least two complete copies throughout", async () => {
  const { sim, store, run, join, sum } = await clusterWithLaterMembers(2, 1);
  await run(fill(store, 300));
  await run(join(2).ready());
  const leaver = memberOf(sim.peer(1));
  const before = sum("movedBytes");
  sim.narrow(sim.peer(0), 1_000);
  sim.leave(sim.peer(1));
  const isWholeAt = (shard) => (peer) =>
    memberOf(peer)?.core.copies.all.get(shard)?.copy.versions.isComplete;
  while (sim.peer(1).isRunning) {
    for (const shard of range(SHARDS)) {
      expect(sim.running.filter(isWholeAt(shard)).length).toBeGreaterThan(1);
      store.increment(`counter ${shard}`);
    }
    await sim.runForAsync(50);
  }
  const sent = sum("movedBytes") + leaver.core.channels.pageBytes - before;
  expect(sent / 3e6).toBeCloseTo(1, 0);
});

test("when all old store holders are cordoned, a holder hands over no shard until new members have complete copies of all its shards", async () => {
  const { sim, store, run, join } = await clusterWithLaterMembers(2, 2);
  await run(fill(store, 300));
  await run(Promise.all([join(2).ready(), join(3).ready()]));
  const old = sim.peers.slice(0, 2);
  for (const peer of old) {
    sim.narrow(peer, 1_000);
    peer.peer.cordon();
  }
  const { core, directory } = memberOf(old[0]);
  const held = range(SHARDS).filter((shard) => directory.holderOf(shard) === old[0].address);
  while (core.holder.shardCount === held.length) await sim.runForAsync(50);
  const isCopied = (shard) =>
    sim.peers
      .slice(2)
      .some((peer) => memberOf(peer).core.copies.all.get(shard)?.copy.versions.isComplete);
  expect(held.filter(isCopied)).toEqual(held);
});

test("a store's original holder stays below maxBytes as the data grows, because it moves copies to recently joined members", {
  tags: "slow",
}, async () => {
  const { sim, store, run, join } = await clusterWithLaterMembers(1, 7, { maxBytes: 4 * MIB });
  await run(fill(store, 1_000, 3_000));
  await run(Promise.all(range(7).map((index) => join(1 + index).ready())));
  expect(copyCounts(sim)[0]).toBe(SHARDS);
  for (const round of range(8)) {
    await run(fill(store, 60, 3_000, `${round}/`));
    await sim.runForAsync(1_200);
    expect(memberOf(sim.peer(0)).core.usage.recordBytes).toBeLessThan(4 * MIB);
  }
});

testEach({ quick: ["refuse"], slow: ["evict"] })(
  "a member that runs short of memory moves its store copies to other members, and gets copies back a minute after it recovers (whenFull: %s)",
  async (whenFull) => {
    const { sim, store, run, sum } = await cluster(3, { whenFull });
    const container = limitMemory(sim.peer(2).peer, 200 * MIB);
    await run(fill(store, 600));
    container.otherBytes = 184 * MIB;
    await sim.runForAsync(5_000);
    expect(copyCounts(sim)).toEqual([SHARDS, SHARDS, 0]);
    expect(sum("keys")).toBe(600);
    await run(fill(store, 100, 10_000, "later"));
    container.otherBytes = 0;
    await sim.runForAsync(50_000);
    expect(copyCounts(sim)[2]).toBe(0);
    await sim.runForAsync(15_000);
    expect(copyCounts(sim).sort()).toEqual([10, 11, 11]);
  },
);

test("a store's holder that leaves over a slow network does not mark any of the members that receive its shards as unresponsive", {
  tags: "slow",
}, async () => {
  const { sim, store, run, join } = await clusterWithLaterMembers(1, 6);
  await run(fill(store, 300));
  await run(join(1).ready());
  await run(Promise.all(range(5).map((index) => join(2 + index).ready())));
  const { directory } = memberOf(sim.peer(0));
  sim.narrow(sim.peer(0), 500);
  sim.leave(sim.peer(0));
  while (sim.peer(0).isRunning) {
    expect(directory.noticeOf(sim.peer(0).address).silent).toEqual([]);
    await sim.runForAsync(50);
  }
});

test("a member whose leave is interrupted by stop() reports the number of store shards for which it had the last copy", async () => {
  const { sim, store, run, join, errors } = await clusterWithLaterMembers(1, 1);
  await run(fill(store, 300));
  const { peer } = sim.peer(0);
  sim.narrow(sim.peer(0), 20);
  join(1);
  await sim.runForAsync(2_000);
  sim.leave(sim.peer(0));
  await sim.runForAsync(1_000);
  await run(peer.stop());
  expect(errors[0]?.message).toContain(`the last copies of ${SHARDS} shards`);
});
