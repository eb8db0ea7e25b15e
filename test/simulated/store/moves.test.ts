// Tests shard moves that take much longer than a call's timeout.

import { expect, test } from "vitest";
import { Simulator } from "../../../src/simulator/index.js";
import { settle } from "../support/settle.js";
import { cluster, range, SHARDS } from "./cluster.js";

test("store calls do not time out while shards are copied to a new member over a slow network for more than 20 seconds", {
  tags: "slow",
}, async () => {
  const sim = new Simulator({ seed: 1, peers: 2 });
  const store = sim.peer(0).peer.store("s", { timeoutMs: 5_000 });
  await settle(
    sim,
    Promise.all(range(1_000).map((key) => store.set(`${key}`, "x".repeat(10_000)))),
  );
  sim.narrow(sim.peer(0), 400);
  sim.peer(1).peer.store("s");
  const { nowMs } = sim;
  while (sim.peer(0).peer.storeStats()[0].shardsWithoutBackup > 0) {
    await sim.runForAsync(500);
    await settle(sim, Promise.all(range(100).map((key) => store.get(`absent ${key}`))));
  }
  expect(sim.nowMs - nowMs).toBeGreaterThan(20_000);
});

const fill = (store, count) =>
  Promise.all(range(count).map((key) => store.set(`${key}`, new Uint8Array(20_000))));

test("a member that leaves hands over its non-evicting store before its evicting stores, so the non-evicting keys survive a crash midway", {
  tags: "slow",
}, async () => {
  const { sim, store, open, run, sum } = await cluster(2);
  const [leaver, successor] = sim.peers;
  const openCaches = ({ peer }) =>
    ["x", "y"].map((name) =>
      peer.runtime.features.stores.open(name, { whenFull: "evict", onError: () => {} }, SHARDS),
    );
  sim.crash(successor);
  await run(Promise.all([store, ...openCaches(leaver)].map((each) => fill(each, 300))));
  sim.narrow(leaver, 1_000);
  sim.restart(successor);
  openCaches(successor);
  open(successor);
  await run(successor.peer.ready());
  sim.leave(leaver);
  await sim.runForAsync(12_000);
  sim.crash(leaver);
  await sim.runForAsync(3_000);
  expect(sum("keys")).toBe(300);
});

test("a member that leaves while holding shard copies waits beyond leaveTimeoutMs while other members are transferring shards, and then stops", {
  tags: "slow",
}, async () => {
  const { sim, store, open, run } = await cluster(3, { peerOptions: { leaveTimeoutMs: 2_000 } });
  const [stayer, newcomer, leaver] = sim.peers;
  sim.crash(newcomer);
  await run(fill(store, 400));
  await run(store.ready());
  leaver.peer.runtime.features.stores.members.get("s").core.copies.onRelease = () => {};
  sim.narrow(stayer, 1_000);
  sim.leave(leaver);
  await sim.runForAsync(200);
  sim.restart(newcomer);
  open(newcomer);
  await sim.runForAsync(6_000);
  expect(leaver.isRunning).toBe(true);
  await sim.runForAsync(15_000);
  expect(leaver.isRunning).toBe(false);
});

test("a member that leaves waits beyond leaveTimeoutMs until the remaining members have backups of both its evicting and its non-evicting store", {
  tags: "slow",
}, async () => {
  const { sim, store, run } = await cluster(3, { peerOptions: { leaveTimeoutMs: 2_000 } });
  const [leaver, ...stayers] = sim.peers;
  const [cache] = sim.peers.map(({ peer }) =>
    peer.runtime.features.stores.open("cache", { whenFull: "evict" }, SHARDS),
  );
  await run(cache.ready());
  await run(Promise.all([fill(store, 600), fill(cache, 600)]));
  for (const stayer of stayers) sim.narrow(stayer, 1_500);
  await run(leaver.peer.leave());
  await sim.runForAsync(200);
  expect(stayers[0].peer.storeStats().map((each) => each.shardsWithoutBackup)).toEqual([0, 0]);
});
