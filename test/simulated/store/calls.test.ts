// Tests stores in virtual time: the behaviour of each call, and the effect of each kind of fault on acknowledged
// writes.

import * as v from "valibot";
import { describe, expect, test } from "vitest";
import { sessionStore } from "../../../src/adapters/express-session.js";
import { expressRateLimitStore } from "../../../src/adapters/rate-limit.js";
import { SILENT_LOGGER } from "../../../src/base/logger.js";
import { Simulator } from "../../../src/simulator/index.js";
import { testEach } from "../../support/test-sets.js";
import { settle } from "../support/settle.js";
import { cluster, range, SHARDS } from "./cluster.js";

async function keysOf(store, options?) {
  const keys = [];
  for await (const key of store.keys(options)) keys.push(key);
  return keys.sort();
}

describe.each([1, 3])("a store in a cluster of %i", (peers) => {
  const tags = peers > 1 ? "slow" : [];

  test("a store returns each value with its original type, and applies calls to one key in order", async () => {
    const { store, stores, run } = await cluster(peers);
    const values = [{ a: "é😀" }, null, 0, "", Uint8Array.of(0, 255), new Uint8Array(1_048_576)];
    for (const value of values) {
      const [, , read] = await run(
        Promise.all([store.delete("k"), store.set("k", value), store.get("k")]),
      );
      expect(read?.length > 9 ? read.length : read).toEqual(
        value?.length > 9 ? value.length : value,
      );
    }
    expect(await run(Promise.all([stores.at(-1).delete("k"), store.get("other")]))).toEqual([
      true,
      undefined,
    ]);
  });

  test("a store applies a write with ifVersion only if the key still has that version", async () => {
    const { store, run } = await cluster(peers);
    const create = () => store.set("k", 1, { ifVersion: 0 });
    expect(await run(Promise.all([create(), create()]))).toEqual([true, false]);
    const { version } = await run(store.entry("k"));
    await run(store.touch("k", 60_000));
    const replace = (value) => store.set("k", value, { ifVersion: version });
    expect(await run(Promise.all([replace(2), replace(3), store.get("k")]))).toEqual([
      true,
      false,
      2,
    ]);
  });

  test("a store counter's TTL runs from the key's creation, and `touch` extends a TTL but does not revive an expired key", {
    tags,
  }, async () => {
    const { sim, store, run, sum } = await cluster(peers, { ttlMs: 1_000 });
    const first = await run(store.increment("n"));
    await run(
      Promise.all([store.set("a", 1), store.set("b", 1), store.set("c", 1, { ttlMs: Infinity })]),
    );
    await sim.runForAsync(500);
    const second = await run(store.increment("n", 2.5));
    expect(second.value).toBe(3.5);
    expect(Math.abs(second.expiresAt - first.expiresAt)).toBeLessThan(20);
    expect(await run(store.touch("a", 5_000))).toBe(true);
    await sim.runForAsync(2_000);
    expect(await run(store.touch("b"))).toBe(false);
    expect(await run(keysOf(store))).toEqual(["a", "c"]);
    await run(store.clear());
    await sim.runForAsync(610_000);
    expect(sum("bytes")).toBe(0);
  });

  test("concurrent decrements through `expressRateLimitStore` do not take the hit count below zero", async () => {
    const sim = new Simulator({ seed: 1, peers });
    const limiters = sim.peers.map(({ peer }) => expressRateLimitStore(peer));
    const [limiter] = limiters;
    await settle(sim, limiter.increment("ada"));
    await settle(
      sim,
      Promise.all(range(3).map((index) => limiters[index % peers].decrement("ada"))),
    );
    expect(await settle(sim, limiter.increment("ada"))).toMatchObject({ totalHits: 1 });
  });

  test("the session store's `compareAndSet` succeeds despite concurrent saves, but fails after a logout or a session regeneration", async () => {
    const sim = new Simulator({ seed: 1, peers });
    const replicas = sim.peers.map(({ peer }) => sessionStore(peer));
    await settle(sim, Promise.all(replicas.map((replica) => replica.ready())));
    const [sessions] = replicas;
    const save = (generation) =>
      sessions.compareAndSet("id", generation, {}).then(
        () => "saved",
        ({ code }) => code,
      );
    const outcomes = (...calls) => settle(sim, Promise.all(calls));
    await settle(sim, sessions.set("id", {}));
    expect(await outcomes(save("id"), save("id"))).toEqual(["saved", "saved"]);
    expect(await outcomes(save("id"), sessions.destroy("id"))).toEqual(["ENOENT", undefined]);
    await settle(sim, sessions.set("id", { __fastifySessionMetadata: { generation: "new" } }));
    expect(await outcomes(save("id"), save("new"))).toEqual(["ENOENT", "saved"]);
  });

  test("a store's `keys` and `clear` filter by prefix, even when 3,000 long keys match", {
    tags,
  }, async () => {
    const { store, run } = await cluster(peers);
    const long = range(1_500).map((index) => `a${"é".repeat(500)}${index}`.padEnd(520, "x"));
    await run(
      Promise.all([...long, ...long.map((key) => `${key}2`), "b"].map((key) => store.set(key, 0))),
    );
    expect(await run(keysOf(store, { prefix: "a" }))).toHaveLength(3_000);
    await run(store.clear({ prefix: "a" }));
    expect(await run(keysOf(store))).toEqual(["b"]);
  });

  test("a store rejects writes when it is full, and accepts writes again after keys expire", async () => {
    const { sim, store, run } = await cluster(peers, { maxBytes: 20_000, ttlMs: 5_000 });
    const fill = (name) =>
      run(Promise.allSettled(range(300).map((index) => store.set(name + index, "x"))));
    const refused = (await fill("a")).filter(({ reason }) => reason?.code === "STORE_FULL");
    expect(refused.length).toBeGreaterThan(100);
    expect(await run(keysOf(store))).toHaveLength(300 - refused.length);
    await sim.runForAsync(5_000);
    expect((await fill("b")).filter(({ value }) => value).length).toBeGreaterThan(150);
  });

  test('a full store with whenFull: "evict" drops the least recently used keys from both holders and backups', async () => {
    const { store, run, sum } = await cluster(peers, { maxBytes: 20_000, whenFull: "evict" });
    await run(Promise.all([store.set("used", 1), store.set("unused", 1)]));
    for (const round of range(30)) {
      await run(Promise.all(range(20).map((index) => store.set(`${round}-${index}`, "x"))));
      expect(await run(store.get("used"))).toBe(1);
    }
    expect(await run(store.get("unused"))).toBeUndefined();
    expect(sum("evictions") + sum("keys")).toBe(602);
    expect(sum("bytes")).toBeLessThan(Math.min(peers, 2) * 25_000);
  });
});

test("a store call with invalid input fails with an error that names the problem, and changes nothing", async () => {
  const { sim, store, open, run } = await cluster(1);
  await run(store.set("k", "text"));
  const typed = open(sim.peer(0), { schema: v.number() });
  const calls = [
    [store.set("x".repeat(1_025), 1), /a key must have 1 to 1024 bytes/],
    [store.set("k", new Uint8Array(1_048_577)), /has 1048577 bytes/],
    [store.set("k", undefined), /cannot hold undefined/],
    [typed.set("k", "other"), /does not match the schema/],
    [typed.get("k"), /does not match the schema/],
    [store.increment("k"), /no number/],
    [store.increment("k", Number.NaN), /finite number/],
    [store.set("k", 1, { ttlMs: 0 }), /ttlMs is 0/],
    [store.touch("k", "5"), /ttlMs is 5/],
    [store.clear({ prefx: "other" }), /no option prefx/],
    [store.set("k", 1, 5_000), /must be an object/],
    [store.set("k", 1, { ifVersion: -1 }), /ifVersion is -1/],
  ];
  for (const [call, message] of calls) await expect(run(call)).rejects.toThrow(message);
  expect(() => open(sim.peer(0), { maxBytes: 5 })).toThrow(/is open with maxBytes.*restart/);
  expect(await run(store.get("k"))).toBe("text");
  const unheld = sim.peer(0).peer.store("other", { hold: false, timeoutMs: 100 });
  await expect(run(unheld.get("k"))).rejects.toThrow(/no member holds it/);
});

test("only one of several concurrent `take` calls on a store key gets the value, and `deleteIf` deletes only the given version", async () => {
  const { store, stores, run } = await cluster(3);
  await run(Promise.all([store.set("token", "secret"), store.set("k", 1)]));
  const taken = await run(Promise.all(stores.map((each) => each.take("token"))));
  expect(taken.sort()).toEqual(["secret", undefined, undefined]);
  const { version } = await run(store.entry("k"));
  const calls = [store.deleteIf("k", version - 1), store.deleteIf("k", version), store.get("k")];
  expect(await run(Promise.all(calls))).toEqual([false, true, undefined]);
  await expect(store.deleteIf("k")).rejects.toThrow(/the version is undefined/);
});

test("with minMembers 2, every store write at an isolated member fails", async () => {
  const sim = new Simulator({ seed: 1, peers: 3, options: { minMembers: 2 } });
  const [store] = sim.peers.map(({ peer }) =>
    peer.runtime.features.stores.open("s", { timeoutMs: 1_000 }, SHARDS),
  );
  await settle(sim, store.ready());
  sim.partition([sim.peer(0)], sim.peers.slice(1));
  await sim.runForAsync(10_000);
  const writes = range(60).map((key) => store.set(`${key}`, 1).catch(({ code }) => code));
  expect(new Set(await settle(sim, Promise.all(writes)))).toEqual(new Set(["REQUEST_FAILED"]));
});

test("a store holder that resumes after a pause serves no read from its stale copy", async () => {
  const { sim, stores, run } = await cluster(3);
  const keys = range(40).map(String);
  sim.pause(sim.peer(1));
  sim.partition([sim.peer(1)], [sim.peer(0), sim.peer(2)]);
  await run(Promise.all(keys.map((key) => stores[0].set(key, 1))));
  const reads = Promise.all(keys.map((key) => stores[1].get(key)));
  sim.resume(sim.peer(1));
  await sim.runForAsync(200);
  sim.heal();
  expect(new Set(await run(reads))).toEqual(new Set([1]));
});

test("a member that opens a store with `hold: false` can write to it, and keeps no copy", async () => {
  const { sim, open, run } = await cluster(2);
  sim.restart(sim.peer(1));
  await run(open(sim.peer(1), { hold: false }).set("k", 1));
  expect(sim.peer(1).peer.storeStats()).toMatchObject([
    { holders: [sim.peer(0).address], shardsWithoutBackup: SHARDS, own: { bytes: 0 } },
  ]);
});

test("a store's `clear` rejects a misspelt `prefix` option, and logs no additional warning that the option is ignored", async () => {
  const warnings = [];
  const logger = { ...SILENT_LOGGER, warn: (_, message) => warnings.push(message) };
  const { peer } = new Simulator({ seed: 1, peers: 1, options: { logger } }).peer(0);
  await expect(peer.store("s").clear({ prefx: "a" })).rejects.toThrow(/no option prefx/);
  expect(warnings.join()).not.toContain("ignores");
});

testEach({
  quick: [
    [2, 1],
    [5, 1.4],
  ],
  slow: [[10, 2.8]],
})("%i holders of a store can together keep about %f times maxBytes", async (peers, times) => {
  const sim = new Simulator({ seed: 1, peers });
  const [store] = sim.peers.map(({ peer }) => peer.store("s", { maxBytes: 100_000 }));
  await settle(sim, store.ready());
  const writes = range(1_000 * times).map((key) => store.set(`${key}`.padEnd(98), 1));
  const taken = (await settle(sim, Promise.allSettled(writes))).filter(({ value }) => value);
  expect((taken.length * 200) / 100_000).toBeCloseTo(times, 0.8);
});

test('store holders with conflicting whenFull options report the conflict, and the holder configured with "evict" then evicts nothing', async () => {
  const sim = new Simulator({ seed: 1, peers: 2 });
  const errors = [];
  const [store] = ["evict", "refuse"].map((whenFull, index) =>
    sim
      .peer(index)
      .peer.store("s", { whenFull, maxBytes: 9_000, onError: (error) => errors.push(error) }),
  );
  await settle(sim, Promise.allSettled(range(300).map((index) => store.set(`${index}`, 0))));
  expect(errors.map(({ code }) => code)).toEqual(["INVALID_OPTION", "INVALID_OPTION"]);
  expect(sim.peer(0).peer.health().warnings.join()).toMatch(/whenFull refuse/);
  expect(sim.peer(0).peer.storeStats()[0].own.evictions).toBe(0);
});

describe("a store under a load of writes, deletes and increments", () => {
  /**
   * Runs `incident` while a caller keeps writing, and then asserts that every acknowledged call took effect exactly
   * once.
   */
  async function expectNoLoss(peers: number, incident) {
    const world = await cluster(peers);
    const { sim, store, run } = world;
    const expected = new Map();
    let [isOver, rounds, slowestMs] = [false, 0, 0];
    const load = (async () => {
      for (; !isOver; rounds += 1) {
        const startMs = sim.nowMs;
        const [kept, gone] = [`k${rounds}`, `k${rounds - 7}`];
        expected.set(kept, rounds);
        if (rounds % 2 === 0) expected.set(gone, undefined);
        const counters = range(4).map((index) => store.increment(`n${index}`));
        await Promise.all([store.set(kept, rounds), rounds % 2 === 0 && store.delete(gone)]);
        for (const { value } of await Promise.all(counters)) expect(value).toBe(rounds + 1);
        slowestMs = Math.max(slowestMs, sim.nowMs - startMs);
        await new Promise((resolve) => sim.after(40, resolve));
      }
    })();
    load.catch(() => {});
    await sim.runForAsync(2_000);
    await incident(world);
    await sim.runForAsync(5_000);
    isOver = true;
    await run(load);
    await run(store.ready());
    const values = await run(Promise.all([...expected.keys()].map((key) => store.get(key))));
    expect(values).toEqual([...expected.values()]);
    return { ...world, slowestMs };
  }

  test("a store under load loses no acknowledged write when a member crashes, and delays calls by less than 500 ms", async () => {
    const { slowestMs, errors } = await expectNoLoss(3, ({ sim }) => sim.crash(sim.peer(1)));
    expect(slowestMs).toBeLessThan(500);
    expect(errors).toEqual([]);
  });

  test.each([2, 3])(
    "a store under load loses no acknowledged write when a host vanishes in a cluster of %i",
    (peers) => expectNoLoss(peers, ({ sim }) => sim.killHost(sim.peer(1))),
  );

  testEach({ quick: [2], slow: [3] })(
    "a store under load loses no acknowledged write when a member pauses for 9 s in a cluster of %i",
    (peers) =>
      expectNoLoss(peers, async ({ sim }) => {
        sim.pause(sim.peer(1));
        await sim.runForAsync(9_000);
        sim.resume(sim.peer(1));
      }),
  );

  test(
    "a store under load loses no acknowledged write when a member is isolated for 12 s",
    { tags: "slow" },
    () =>
      expectNoLoss(3, async ({ sim }) => {
        sim.partition([sim.peer(1)], [sim.peer(0), sim.peer(2)]);
        await sim.runForAsync(12_000);
        sim.heal();
      }),
  );

  test(
    "a store under load loses no acknowledged write when five of six members crash, 3 s apart",
    { tags: "slow" },
    () =>
      expectNoLoss(6, async ({ sim }) => {
        for (const peer of sim.peers.slice(1)) {
          sim.crash(peer);
          await sim.runForAsync(3_000);
        }
      }),
  );

  test("a store under load loses no acknowledged write through scaling from 1 to 8 members, a rolling restart, and scaling back", {
    tags: "slow",
  }, async () => {
    const { errors } = await expectNoLoss(8, async ({ sim, open, run }) => {
      const others = sim.peers.slice(1);
      const leaveAll = () => run(Promise.all(others.map(({ peer }) => peer.leave())));
      const start = (peer) => {
        sim.restart(peer);
        open(peer);
      };
      await leaveAll();
      others.forEach(start);
      for (const peer of others) {
        await sim.runForAsync(100);
        await run(peer.peer.leave());
        start(peer);
      }
      await leaveAll();
    });
    expect(errors).toEqual([]);
  });

  test("a store under load loses no acknowledged write when a member's clock is a day ahead for three seconds", () =>
    expectNoLoss(3, async ({ sim }) => {
      sim.jumpClock(sim.peer(1), 86_400_000);
      await sim.runForAsync(3_000);
      sim.jumpClock(sim.peer(1), -86_400_000);
    }));
});

describe("a store after a split of two members from three heals", () => {
  const keys = range(40).map((index) => `k${index}`);
  const all = (call) => Promise.all(keys.map(call));

  async function split(during) {
    const { sim, stores, run } = await cluster(5, { peerOptions: { whenSplit: "continue" } });
    await run(all((key) => stores[0].set(key, "before")));
    sim.partition(sim.peers.slice(0, 2), sim.peers.slice(2));
    await sim.runForAsync(15_000);
    await during(stores[0], stores[4], run, sim);
    sim.heal();
    await sim.runForAsync(10_000);
    return await run(all((key) => stores[1].get(key)));
  }

  test("the later write to a store key wins after a split heals, and a `touch` on one side does not undo a delete on the other side", async () => {
    const values = await split(async (small, large, run) => {
      const sides = (index) => (index % 2 === 0 ? [small, large] : [large, small]);
      await run(all((key, index) => sides(index)[0].set(key, "earlier")));
      await run(
        all((key, index) =>
          index < 20 ? sides(index)[1].set(key, "later") : sides(index)[1].delete(key),
        ),
      );
      await run(all((key, index) => sides(index)[0].touch(key, 3_600_000)));
    });
    expect(values).toEqual(keys.map((_, index) => (index < 20 ? "later" : undefined)));
  });

  test("a store key that one side of a split deleted stays deleted, even if the split heals more than ten minutes after the delete", {
    tags: "slow",
  }, async () => {
    const values = await split(async (_, large, run, sim) => {
      await run(all((key, index) => index < 20 && large.delete(key)));
      await sim.runForAsync(610_000);
    });
    expect(values).toEqual(keys.map((_, index) => (index < 20 ? undefined : "before")));
  });
});

test("when two of a store's three holders crash together, onError receives a STATE_LOST error with the number of lost shards", async () => {
  const { sim, store, errors, run, sum } = await cluster(3);
  await run(Promise.all(range(200).map((index) => store.set(`k${index}`, index))));
  for (const peer of sim.peers.slice(1)) sim.crash(peer);
  await sim.runForAsync(5_000);
  expect(sum("lostShards")).toBeGreaterThan(0);
  expect(errors).toMatchObject([{ code: "STATE_LOST" }]);
  expect(errors[0].message).toContain(`${sum("lostShards")} of its ${SHARDS} shards`);
});

test("a store loses no write when a holder crashes after it has replaced an unreachable backup", async () => {
  const { sim, stores, run } = await cluster(4);
  const keys = range(100).map(String);
  const [holder, replaced, successor] = sim.peers;
  sim.partition([replaced], [holder, successor]);
  await run(Promise.all(keys.map((key) => stores[3].set(key, 1))));
  sim.crash(holder);
  const values = await run(Promise.all(keys.map((key) => stores[3].get(key))));
  expect(values).toEqual(keys.map(() => 1));
});

test("a store places each backup in a different zone from the holder, so losing one zone loses no key", async () => {
  const { sim, store, run } = await cluster(4, {}, (index) => (index < 2 ? "a" : "b"));
  await run(Promise.all(range(100).map((index) => store.set(`k${index}`, index))));
  for (const peer of sim.peers.slice(2)) sim.crash(peer);
  expect(await run(keysOf(store))).toHaveLength(100);
});

test.each(["", "x".repeat(1_025), "é".repeat(513), "a\ud800"])(
  "an empty, oversized or malformed store key reads as absent, and cannot be written (case %#)",
  async (key) => {
    const { sim, store, run } = await cluster(2);
    // UTF-8 encoding turns a lone surrogate into U+FFFD. Store that valid key, to check that the invalid key does not
    // collide with it.
    await run(store.set("a\ufffd", 1));
    const reads = [store.get(key), store.entry(key), store.take(key)];
    expect(await run(Promise.all(reads))).toEqual([undefined, undefined, undefined]);
    const changes = [store.delete(key), store.deleteIf(key, 1), store.touch(key, 1)];
    expect(await run(Promise.all(changes))).toEqual([false, false, false]);
    if (key !== "") {
      expect((await run(store.keys({ prefix: key }).next())).done).toBe(true);
      await run(store.clear({ prefix: key }));
    }
    expect(await run(store.get("a\ufffd"))).toBe(1);
    const refused = [
      store.set(key, 1),
      store.increment(key),
      store.update(key, () => 1),
      store.getOrSet(key, () => 1),
      store.touch(key, -1),
      store.get(undefined),
      store.delete(5),
      store.clear({ prefix: 5 }),
    ];
    for (const call of refused)
      await expect(run(call)).rejects.toMatchObject({ code: "INVALID_OPTION" });

    const { peer } = sim.peer(0);
    for (const shared of [peer.map("m"), peer.presence("p")]) {
      shared.delete(key);
      expect(shared.has(key)).toBe(false);
      expect(() => shared.set(key, new Uint8Array(1))).toThrow(/a key/);
      expect(() => shared.delete(5)).toThrow(/a key/);
    }
    await run(peer.map("m").delete(key, { seenBy: "all" }));
    await run(peer.stop());
    await expect(store.get(key)).rejects.toMatchObject({ code: "STOPPED" });
  },
);
