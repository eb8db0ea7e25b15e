// Tests how `getOrSet` handles an entry that was written under a different schema.

import * as v from "valibot";
import { expect, test, vi } from "vitest";
import { cluster, range } from "./cluster.js";

const OLD = { name: "tea" };
const NEW = { name: "tea", cents: 450 };
const schema = v.object({ name: v.string(), cents: v.number() });

/**
 * Starts a cluster whose cache has one entry, written through the handle `store`, which has no schema. The result also
 * contains `newer`: handles whose schema rejects that entry.
 */
async function cacheWithOldEntry() {
  const made = await cluster(3, { whenFull: "evict" });
  const { sim, store, open, run } = made;
  await run(store.set("k", OLD));
  const newer = sim.running.map((peer) => open(peer, { schema }));
  const slowly = (value) =>
    vi.fn(() => new Promise((resolve) => sim.after(300, () => resolve(value))));
  return { ...made, newer, slowly };
}

test("getOrSet runs its loader only once when all members concurrently request a cached entry that fails their schema", async () => {
  const { stores, newer, slowly, run } = await cacheWithOldEntry();
  for (const _ of range(3)) await run(Promise.all(stores.map((store) => store.get("k"))));
  const load = slowly(NEW);
  const calls = range(60).map((index) => newer[index % 3].getOrSet("k", load, { ttlMs: 60_000 }));
  expect(await run(Promise.all(calls))).toEqual(calls.map(() => NEW));
  expect(load).toHaveBeenCalledOnce();
  expect(await run(stores[1].entry("k"))).toMatchObject({
    value: NEW,
    expiresAt: expect.any(Number),
  });
});

test("get() rejects an entry that fails the schema with INVALID_VALUE, whereas getOrSet replaces the entry and reports only the first replacement", async () => {
  const { store, newer, errors, run } = await cacheWithOldEntry();
  await run(store.set("other", OLD));
  await expect(run(newer[1].get("k"))).rejects.toMatchObject({ code: "INVALID_VALUE" });
  for (const key of ["k", "other"]) await run(newer[1].getOrSet(key, () => NEW));
  expect(errors).toMatchObject([
    { code: "INVALID_VALUE", message: expect.stringMatching(/loaded it again/) },
  ]);
});

test.each([
  ["set", { name: "coffee" }],
  ["delete", undefined],
])(
  "getOrSet does not overwrite a %s() that happens while it reloads an entry that failed the schema",
  async (method, value) => {
    const { sim, store, newer, slowly, run } = await cacheWithOldEntry();
    const load = slowly(NEW);
    const call = newer[1].getOrSet("k", load);
    await sim.runForAsync(100);
    await run(store[method]("k", value));
    expect(await run(call)).toEqual(NEW);
    expect(load).toHaveBeenCalledOnce();
    expect(await run(store.get("k"))).toEqual(value);
  },
);

test.each([
  ["throws", schema, () => Promise.reject(new Error("busy")), /busy/],
  ["returns a value that fails the schema", schema, () => OLD, /does not match/],
  ["is used with an asynchronous schema", v.objectAsync({}), () => NEW, /must be synchronous/],
])(
  "a getOrSet loader that %s fails its call, and leaves the stored entry of an older schema in place",
  async (_, own, load, message) => {
    const { sim, store, newer, open, run } = await cacheWithOldEntry();
    const call = open(sim.peer(1), { schema: own }).getOrSet("k", load);
    await expect(run(call)).rejects.toThrow(message);
    expect(await run(store.get("k"))).toEqual(OLD);
    const startMs = sim.nowMs;
    expect(await run(newer[2].getOrSet("k", () => NEW))).toEqual(NEW);
    expect(sim.nowMs - startMs).toBeLessThan(1_000);
  },
);

test.each([0, 1])(
  "concurrent getOrSet calls with two incompatible schemas each get a value that matches their own schema (older schema at member %i)",
  async (member) => {
    const { sim, newer, open, slowly, run } = await cacheWithOldEntry();
    const older = open(sim.peer(member), { schema: v.strictObject({ name: v.string() }) });
    const loads = [slowly(OLD), slowly(NEW)];
    const calls = range(20).map((index) =>
      [older, newer[0]][index % 2].getOrSet("absent", loads[index % 2]),
    );
    expect(await run(Promise.all(calls))).toEqual(range(20).map((index) => [OLD, NEW][index % 2]));
    for (const load of loads) expect(load).toHaveBeenCalledOnce();
  },
);

test.each([
  ["evict", "refuse", NEW],
  ["refuse", "evict", "INVALID_VALUE"],
])(
  "the holders' whenFull (%s), not the caller's (%s), decides whether getOrSet replaces an entry that fails the caller's schema",
  async (whenFull, own, result) => {
    const { sim, run } = await cluster(2);
    const store = sim.peer(0).peer.store("other", { whenFull });
    await run(store.set("k", OLD));
    const cache = sim
      .peer(1)
      .peer.store("other", { schema, hold: false, whenFull: own, onError() {} });
    expect(await run(cache.getOrSet("k", () => NEW).catch(({ code }) => code))).toEqual(result);
    expect(await run(store.get("k"))).toEqual(whenFull === "evict" ? NEW : OLD);
  },
);
