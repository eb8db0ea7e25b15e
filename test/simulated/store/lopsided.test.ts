// Tests a store's capacity while the pause in rebalancing leaves one holder with few shards.

import { expect, test } from "vitest";
import { Simulator } from "../../../src/simulator/index.js";
import { settle } from "../support/settle.js";
import { range } from "./cluster.js";

const MAX_BYTES = 800_000;
/** The store keeps the capacity of four holders for an hour after the step. */
const CAPACITY_BYTES = 1.128 * MAX_BYTES;

async function afterDeployStep() {
  const sim = new Simulator({ seed: 2, peers: 4, start: "stopped" });
  const run = (promise) => settle(sim, promise);
  const storeOf = ({ peer }) => peer.store("uploads", { maxBytes: MAX_BYTES, onError() {} });
  const start = (replica) => {
    sim.restart(replica, { seeds: sim.running.map(({ address }) => address) });
    return storeOf(replica).ready();
  };
  await run(Promise.all(sim.peers.slice(0, 3).map(start)));
  await sim.runForAsync(190_000);
  void start(sim.peer(3));
  // The old replica stops as soon as the new one takes work, before the store has rebalanced.
  const { directory } = sim.peer(0).peer.runtime.features.stores.members.get("uploads");
  while (directory.takers.size < 4) await sim.runForAsync(5);
  await run(sim.peer(0).peer.cordon());
  sim.leave(sim.peer(0));
  await sim.runForAsync(5_000);
  const cores = () =>
    sim.running.map(({ peer }) => peer.runtime.features.stores.members.get("uploads").core);
  const fewestShards = () => Math.min(...cores().map(({ holder }) => holder.shardCount));
  expect(fewestShards()).toBeLessThan(7);
  return { sim, run, store: storeOf(sim.peer(1)), cores, fewestShards };
}

test("an empty store accepts a large value under any key between the steps of a deploy", async () => {
  const { run, store } = await afterDeployStep();
  for (const key of range(60).map(String)) {
    await run(store.set(key, new Uint8Array(MAX_BYTES / 8)));
    expect(await run(store.delete(key))).toBe(true);
  }
});

test("a store that is filled between the steps of a deploy keeps its keys within its capacity, through a crash and a rebalance", async () => {
  const { sim, run, store, cores, fewestShards } = await afterDeployStep();
  const write = (key) => store.set(key, new Uint8Array(4_000)).catch(() => false);
  const written = (await run(Promise.all(range(800).map(String).map(write)))).filter(Boolean);
  expect(written.length).toBeGreaterThan(170);
  for (const { usage } of cores()) expect(usage.recordBytes).toBeLessThanOrEqual(MAX_BYTES);
  sim.crash(sim.peer(2));
  await sim.runForAsync(70_000);
  expect(fewestShards()).toBeGreaterThan(25);
  for (const { usage } of cores()) expect(usage.recordBytes).toBeLessThanOrEqual(CAPACITY_BYTES);
  expect(cores().reduce((sum, { holder }) => sum + holder.keyCount, 0)).toBe(written.length);
});
