// Tests what a store reports to an operator: its metrics, and one log line each time shards move to other holders.

import { expect, test } from "vitest";
import { SILENT_LOGGER } from "../../../src/base/logger.js";
import { peerMetrics } from "../../../src/metrics/index.js";
import { cluster, range, SHARDS } from "./cluster.js";

/** Returns an idle cluster of three holders. Its `moves` array collects the holders' log entries about shard moves. */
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
])("after a %s of a store's holder, each other member logs exactly one %s", async (fault, kind) => {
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

test("the crash of a store's holder is logged as a failover even if the member restarts immediately", async () => {
  const { sim, moves } = await clusterWithMoveLog();
  sim.crash(sim.peer(2));
  sim.restart(sim.peer(2));
  await sim.runForAsync(10_000);
  expect(moves.map(({ kind }) => kind)).toEqual(["failover", "failover"]);
});

test("a non-holder logs a single failover when a store's only holder crashes and is replaced ten seconds later", async () => {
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

test("a store's count of moved shards excludes the shards that a member merely still claims when it resumes from a pause", async () => {
  const { sim, moves, sum } = await clusterWithMoveLog();
  const paused = sim.peer(2);
  sim.pause(paused);
  await sim.runForAsync(20_000);
  const before = sum("movedShards");
  const seen = [];
  const heldShards = () => paused.peer.storeStats()[0].own.heldShards;
  sim
    .peer(0)
    .peer.runtime.features.stores.table.moves.listen(({ shards }) =>
      seen.push([shards, heldShards()]),
    );
  sim.resume(paused);
  await sim.runForAsync(30_000);
  const returned = sum("movedShards") - before;
  // The resumed member first receives backup copies. It becomes the holder of shards again only after a delay.
  const counted = seen.reduce((total, [shards]) => total + shards, 0);
  expect(counted, JSON.stringify(moves)).toBeLessThanOrEqual(returned);
  expect(seen.at(-1)).toEqual([heldShards(), heldShards()]);
});

test("after all members crash, a store logs a recovery time that includes waiting for the last member to restart with its journal", async () => {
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

test("a store's metrics count calls, failed calls and near cache hits", async () => {
  const { sim, store, run } = await cluster(2, { maxBytes: 1_000 });
  await expect(run(store.set("large", "x".repeat(2_000)))).rejects.toThrow("is full");
  for (const _ of range(3)) await run(Promise.all(range(10).map((key) => store.get(`${key}`))));
  const text = await peerMetrics(sim.peer(0).peer).metrics();
  expect(text).toContain('gossip_store_call_seconds_count{store="s"} 31\n');
  expect(text).toContain('gossip_store_failed_calls_total{store="s",reason="full"} 1\n');
  expect(text).toContain('gossip_store_failed_calls_total{store="s",reason="timeout-link"} 0\n');
  expect(text).toMatch(/gossip_store_near_cache_hits_total{store="s"} [1-9]/);
});
