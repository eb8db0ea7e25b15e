// Tests what a store reports to an operator: one log line for each move, and its metrics.

import { expect, test } from "vitest";
import { SILENT_LOGGER } from "../../../src/base/logger.js";
import { peerMetrics } from "../../../src/metrics/index.js";
import { cluster, range, SHARDS } from "./cluster.js";

/** Returns three holders with no moves pending, and an array that collects the moves that they log. */
async function clusterWithMoveLog(peerOptions = {}) {
  const moves = [];
  const info = (fields, message) => fields.store && moves.push({ ...fields, message });
  const world = await cluster(3, {
    peerOptions: { ...peerOptions, logger: { ...SILENT_LOGGER, info } },
  });
  await world.run(
    Promise.all(range(50).map((key) => world.store.set(`${key}`, "x".repeat(1_000)))),
  );
  await world.sim.runForAsync(5_000);
  moves.length = 0;
  return { ...world, moves };
}

test.each([
  ["leave", "hand-over"],
  ["crash", "failover"],
  ["pause", "failover"],
])("after a holder's %s, each other member logs one %s", async (fault, kind) => {
  const { sim, store, moves, sum } = await clusterWithMoveLog();
  const gone = sim.peer(2);
  const { heldShards: shards } = gone.peer.storeStats()[0].own;
  sim[fault](gone);
  for (const key of range(50)) store.get(`${key}`);
  await sim.runForAsync(20_000);
  const move = { kind, failed: kind === "failover" ? [gone.address] : [] };
  expect(moves).toMatchObject([move, move]);
  // The two remaining holders rebalance, which can move one more shard.
  expect([shards, shards + 1]).toContain(moves[0].shards);
  expect(moves[0].message).toMatch(new RegExp(`^store "s": a ${kind} took [1-9]\\d* ms`));
  expect(sum("movedShards")).toBeGreaterThanOrEqual(shards);
  expect(sum("movedBytes")).toBeGreaterThan(20_000);
});

test("a crash is logged as a failover even if the member restarts immediately", async () => {
  const { sim, moves } = await clusterWithMoveLog();
  sim.crash(sim.peer(2));
  sim.restart(sim.peer(2));
  await sim.runForAsync(10_000);
  expect(moves.map(({ kind }) => kind)).toEqual(["failover", "failover"]);
});

test("a caller that opened the store late logs a single failover that spans a period without any holder", async () => {
  const { sim, open, moves } = await clusterWithMoveLog();
  const [holder, caller, successor] = sim.peers;
  for (const peer of [caller, successor]) {
    sim.restart(peer);
    await sim.runForAsync(5_000);
  }
  open(caller, { hold: false });
  moves.length = 0;
  sim.crash(holder);
  await sim.runForAsync(10_000);
  open(successor);
  await sim.runForAsync(10_000);
  expect(moves).toMatchObject([{ kind: "failover", shards: SHARDS }]);
});

test("the stale registry entries of a member that resumes from a pause are not counted as moved shards", async () => {
  const { sim, moves, sum } = await clusterWithMoveLog();
  const paused = sim.peer(2);
  sim.pause(paused);
  await sim.runForAsync(20_000);
  const before = sum("movedShards");
  const seen = [];
  const heldShards = () => paused.peer.storeStats()[0].own.heldShards;
  sim
    .peer(0)
    .peer.runtime.features.stores.moves.listen(({ shards }) => seen.push([shards, heldShards()]));
  sim.resume(paused);
  await sim.runForAsync(30_000);
  const returned = sum("movedShards") - before;
  // The resumed member gets its copies back first, and its shards only after its quiet period.
  const counted = seen.reduce((total, [shards]) => total + shards, 0);
  expect(counted, JSON.stringify(moves)).toBeLessThanOrEqual(returned);
  expect(seen.at(-1)).toEqual([heldShards(), heldShards()]);
});

test("the logged duration of a recovery extends until the last member with a journal has returned", async () => {
  const { sim, open, moves } = await clusterWithMoveLog({ dataDir: "disk" });
  for (const peer of sim.peers) sim.crash(peer);
  for (const peer of sim.peers) {
    sim.restart(peer);
    open(peer);
    await sim.runForAsync(2_000);
  }
  await sim.runForAsync(5_000);
  expect(moves.map(({ kind }) => kind)).toEqual(["recovery", "recovery", "recovery"]);
  expect(Math.max(...moves.map(({ durationMs }) => durationMs))).toBeGreaterThan(3_900);
});

test("the metrics count calls, failures and hits of the near cache", async () => {
  const { sim, store, run } = await cluster(2, { maxBytes: 1_000 });
  await expect(run(store.set("large", "x".repeat(2_000)))).rejects.toThrow("is full");
  for (const _ of range(3)) await run(Promise.all(range(10).map((key) => store.get(`${key}`))));
  const text = await peerMetrics(sim.peer(0).peer).metrics();
  expect(text).toContain('gossip_store_call_seconds_count{store="s"} 31\n');
  expect(text).toContain('gossip_store_failed_calls_total{store="s",reason="full"} 1\n');
  expect(text).toContain('gossip_store_failed_calls_total{store="s",reason="timeout-link"} 0\n');
  expect(text).toMatch(/gossip_store_near_cache_hits_total{store="s"} [1-9]/);
});
