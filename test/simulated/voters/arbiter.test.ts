// Tests that an arbiter lets either side of a split go on, and never both.

import { expect, test } from "vitest";
import { readinessOf } from "../../../src/adapters/http.js";
import { memoryLease } from "../../support/memory-lease.js";
import { testEach } from "../../support/test-sets.js";
import { cluster, range } from "../store/cluster.js";

const KEYS = range(16).map((index) => `key-${index}`);
const FAILED = "failed";

/** Starts a store whose holders name one arbiter. The members in `cutOff` do not reach it. */
async function filled(count, records = new Map()) {
  const cutOff = new Set();
  const gateOf = (index) => () => {
    if (cutOff.has(index)) throw new Error("no route");
  };
  const optionsOf = (index) => ({ arbiter: memoryLease(records, gateOf(index)) });
  const world = await cluster(count, { optionsOf, timeoutMs: 13_000 });
  const each = async (index, method, value?) => {
    const calls = KEYS.map((key) => world.stores[index][method](key, value).catch(() => FAILED));
    return [...new Set(await world.run(Promise.all(calls)))];
  };
  await each(0, "set", 1);
  await world.sim.runForAsync(3_000);
  return { ...world, each, cutOff, records };
}

test.each([0, 1])("holder %i of two goes on when the other's host vanishes", async (survivor) => {
  const { sim, each, errors } = await filled(2);
  sim.killHost(sim.peer(1 - survivor));
  expect(await each(survivor, "set", 2)).not.toContain(FAILED);
  expect([await each(survivor, "get"), errors]).toEqual([[2], []]);
});

testEach({ quick: [2], slow: [3] })(
  "one of %i holders goes on if only it reaches the arbiter, and the others rejoin with its writes",
  async (count) => {
    const { sim, stores, run, each, cutOff } = await filled(count);
    for (const index of range(count).slice(1)) cutOff.add(index);
    sim.partition([sim.peer(0)], sim.peers.slice(1));
    await sim.runForAsync(13_000);
    expect(await each(1, "set", 3)).toEqual([FAILED]);
    // A shard stays closed if both its copies are on the other side.
    const writes = await run(Promise.allSettled(KEYS.map((key) => stores[0].set(key, 2))));
    const expected = writes.map(({ status }) => (status === "fulfilled" ? 2 : 1));
    expect(expected).toContain(2);
    sim.heal();
    await sim.runForAsync(15_000);
    expect(await run(Promise.all(KEYS.map((key) => stores[1].get(key))))).toEqual(expected);
  },
);

test("the larger side wins if both sides reach the arbiter", async () => {
  const { sim, each } = await filled(3);
  sim.partition([sim.peer(0)], sim.peers.slice(1));
  await sim.runForAsync(13_000);
  expect([await each(0, "get"), await each(1, "get")]).toEqual([[FAILED], [1]]);
  expect(sim.peer(0).peer.health().warnings.join()).toContain("has chosen the other side");
});

test("while the arbiter is down, a crash and a leave stop nothing, but a silent holder stops the rest until it is back", async () => {
  const { sim, each, cutOff } = await filled(4);
  for (const index of range(4)) cutOff.add(index);
  sim.crash(sim.peer(3));
  expect(await each(0, "get")).toEqual([1]);
  await sim.runForAsync(3_000);
  sim.leave(sim.peer(2));
  await sim.runForAsync(3_000);
  expect(await each(0, "get")).toEqual([1]);
  sim.killHost(sim.peer(1));
  await sim.runForAsync(15_000);
  expect(await each(0, "get")).toEqual([FAILED]);
  expect(sim.peer(0).peer.health().warnings.join()).toContain("no route");
  cutOff.clear();
  await sim.runForAsync(5_000);
  expect(await each(0, "get")).toEqual([1]);
});

test("one side wins all stores if the arbiter returns during a split", async () => {
  const { sim, cutOff } = await filled(2);
  const names = ["a", "b", "c", "d"];
  for (const { peer } of sim.peers) for (const name of names) peer.store(name);
  await sim.runForAsync(3_000);
  cutOff.add(0).add(1);
  sim.partition([sim.peer(0)], [sim.peer(1)]);
  await sim.runForAsync(10_000);
  cutOff.delete(1);
  await sim.runForAsync(400);
  cutOff.delete(0);
  await sim.runForAsync(15_000);
  expect(sim.peers.map(({ peer }) => readinessOf(peer).isReady)).toEqual([true, false]);
});

test("the record of an earlier cluster does not lock a new cluster out", async () => {
  const earlier = await filled(2);
  earlier.sim.killHost(earlier.sim.peer(0));
  await earlier.each(1, "set", 2);
  expect(earlier.records.size).toBe(2);
  const { sim, each } = await filled(3, earlier.records);
  sim.killHost(sim.peer(1));
  expect(await each(0, "set", 2)).not.toContain(FAILED);
});
