// Tests members that call a store without holding shards. Such a member must not block a failover, and must never read
// a stale value.

import { expect, test } from "vitest";
import { Simulator } from "../../../src/simulator/index.js";
import { testEach } from "../../support/test-sets.js";
import { settle } from "../support/settle.js";
import { cluster, range } from "./cluster.js";

const KEYS = range(40).map((index) => `k${index}`);
const countAll = (store) => Promise.all(KEYS.map((key) => store.increment(key)));

/**
 * Starts a cluster in which members 0 to 3 hold the store and member 4 only calls it. Every key starts with the value
 * 1.
 */
async function withCaller(options = {}) {
  const world = await cluster(5, { holderCount: 4, ...options });
  await world.run(countAll(world.store));
  await world.sim.runForAsync(3_000);
  return world;
}

test("a paused store caller that holds no shards delays a failover by less than a second, and can become a holder afterwards", async () => {
  const { sim, store, run, open, errors } = await withCaller();
  const startMs = sim.nowMs;
  sim.pause(sim.peer(4));
  sim.crash(sim.peer(3));
  await run(countAll(store));
  expect(sim.nowMs - startMs).toBeLessThan(1_000);
  sim.resume(sim.peer(4));
  const counts = await run(countAll(open(sim.peer(4), { hold: true })));
  expect([counts.map(({ value }) => value), errors]).toEqual([KEYS.map(() => 3), []]);
});

testEach({
  quick: [["its near cache", {}]],
  slow: [["the replaced holder", { nearCacheBytes: 0 }]],
})(
  "a member that uses a store without holding shards, and has missed a failover, reads no stale value from %s",
  async (_, options) => {
    // The long ping period keeps all members listed, so that the two sides do not become separate clusters.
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
    for (const key of KEYS) void store.increment(key).then(() => written.add(key));
    for (const _ of range(50)) await readAll();
    expect([written.size, [...stale]]).toEqual([KEYS.length, []]);
  },
);

test("a store client that holds no shards serves every read from its warm near cache when it reads a key ten times per second", async () => {
  const { sim, stores } = await withCaller();
  const hitsAfter = async (reads) => {
    for (const _ of range(reads)) await Promise.all([stores[4].get("k0"), sim.runForAsync(100)]);
    return sim.peer(4).peer.storeStats()[0].own.nearCacheHits;
  };
  await hitsAfter(5);
  // Wait until all read leases have expired.
  await sim.runForAsync(1_000);
  const before = await hitsAfter(5);
  expect(await hitsAfter(20)).toBe(before + 20);
});

test("after a pause, a call to one store renews the near-cache lease of another store, although the holder's own lease has expired too", async () => {
  const { sim, stores, run } = await withCaller();
  const { peer } = sim.peer(4);
  const other = peer.runtime.features.stores.open("t", {}, 1);
  await run(other.ready());
  for (const _ of range(2)) await run(stores[4].get("k0"));
  await sim.runForAsync(1_000);
  await Promise.all([other.increment("count"), sim.runForAsync(50)]);
  await run(stores[4].get("k0"));
  expect(peer.storeStats()[0].own.nearCacheHits).toBe(1);
});

testEach({
  quick: [
    ["one of a store's two holders", 2, 16],
    ["a store holder that currently has no shard", 2, 1],
  ],
  slow: [["one of a store's three holders", 3, 16]],
})(
  "%s reads no stale value after being paused throughout a deploy that replaced all other holders",
  async (_, holderCount, shards) => {
    const sim = new Simulator({ seed: 1, peers: 2 * holderCount, start: "stopped" });
    const [caller, ...holders] = sim.peers;
    const [stores, errors] = [new Map(), []];
    const start = async (member) => {
      sim.restart(member, { seeds: member === caller ? [] : [caller.address] });
      const options = { hold: member !== caller, onError: (error) => errors.push(error) };
      stores.set(member, member.peer.runtime.features.stores.open("s", options, shards));
      await sim.runForAsync(3_000);
    };
    for (const member of [caller, ...holders.slice(0, holderCount)]) await start(member);
    await settle(sim, countAll(stores.get(caller)));
    const heldShards = ({ peer }) => peer.storeStats()[0].own.heldShards;
    const [sleeper, ...leavers] = sim.running
      .slice(1)
      .sort((a, b) => heldShards(a) - heldShards(b));
    expect(heldShards(sleeper) > 0).toBe(shards > 1);

    sim.pause(sleeper);
    await sim.runForAsync(5_000);
    // One of two holders cannot rule out a split.
    if (holderCount === 2) leavers[0].peer.forget(sleeper.address);
    for (const member of holders.slice(holderCount)) await start(member);
    for (const { peer } of leavers) await settle(sim, peer.leave());
    await settle(sim, countAll(stores.get(caller)));

    // When the paused holder resumes, it cannot reach the caller or the new holders for 600 ms.
    sim.partition([sleeper], [caller, ...holders.slice(holderCount)]);
    sim.resume(sleeper);
    const reads = Promise.all(KEYS.map((key) => stores.get(sleeper).get(key)));
    await sim.runForAsync(600);
    sim.heal();
    expect([await settle(sim, reads), errors]).toEqual([KEYS.map(() => 2), []]);
  },
);

test("a store's first holder serves no stale read when it resumes from a pause during which a second member took over", async () => {
  const sim = new Simulator({ seed: 1, peers: 2, start: "stopped" });
  const [first, second] = sim.peers;
  sim.restart(first, { seeds: [] });
  const store = first.peer.store("s");
  await settle(sim, store.set("key", "old"));
  await sim.runForAsync(10_000);
  sim.restart(second, { seeds: [first.address] });
  await sim.runForAsync(3_000);
  sim.pause(first);
  await sim.runForAsync(30_000);
  second.peer.forget(first.address);
  await settle(sim, second.peer.store("s", { onError: () => {} }).set("key", "new"));
  sim.resume(first);
  expect(await settle(sim, store.get("key"))).toBe("new");
});
