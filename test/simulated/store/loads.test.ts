// Tests `getOrSet`, and the guarantees that must still hold when a member answers reads from its own memory.

import { expect, test, vi } from "vitest";
import { cluster, range } from "./cluster.js";

const after = (sim, ms, value) => new Promise((resolve) => sim.after(ms, () => resolve(value)));
const hang = () => new Promise(() => {});

test("1,000 concurrent getOrSet calls on five members run the loader once", async () => {
  const { sim, stores, store, run } = await cluster(5);
  const load = vi.fn(() => after(sim, 300, "tea"));
  const calls = range(1_000).map((index) =>
    stores[index % 5].getOrSet("k", load, { ttlMs: 2_000 }),
  );
  expect(new Set(await run(Promise.all(calls)))).toEqual(new Set(["tea"]));
  expect(load).toHaveBeenCalledOnce();
  await sim.runForAsync(2_000);
  expect(await run(store.get("k"))).toBeUndefined();
});

test.each([
  ["throws", () => Promise.reject({ code: "OWN" }), "OWN"],
  ["hangs", hang, "REQUEST_FAILED"],
  ["returns undefined", () => undefined, "INVALID_VALUE"],
])(
  "a getOrSet loader that %s fails only its own call, and the other calls for the key succeed",
  async (_, load, code) => {
    const { sim, stores, store, run } = await cluster(2);
    const bad = store.getOrSet("k", () => after(sim, 200).then(load), { loadTimeoutMs: 400 });
    await sim.runForAsync(100);
    const startMs = sim.nowMs;
    const calls = [
      bad.catch((error) => error.code),
      ...stores.map((each) => each.getOrSet("k", () => 1)),
    ];
    expect(await run(Promise.all(calls))).toEqual([code, 1, 1]);
    expect(sim.nowMs - startMs).toBeLessThan(600);
  },
);

test.each([
  ["delete", "k"],
  ["clear", {}],
])(
  "getOrSet loads a key again if %s() was called while an earlier loader for that key was running",
  async (name, argument) => {
    const { sim, stores, store, run } = await cluster(2);
    const early = store.getOrSet("k", () => after(sim, 1_000, "old"));
    await sim.runForAsync(100);
    await run(stores[1][name](argument));
    expect(await run(Promise.all([early, store.getOrSet("k", () => "new")]))).toEqual([
      "old",
      "new",
    ]);
  },
);

/**
 * Returns a loader that fails after 100 ms, and two counters: how many calls of the loader are running, and the most
 * that have run at the same time.
 */
function failing(sim) {
  const loads = { running: 0, most: 0 };
  const load = async () => {
    loads.running += 1;
    loads.most = Math.max(loads.most, loads.running);
    await after(sim, 100);
    loads.running -= 1;
    throw new Error("no such row");
  };
  return { loads, load };
}

test.each([1, 8])(
  "getOrSet runs only one loader at a time for a key whose loader fails for just one second (members: %i)",
  { tags: "slow" },
  async (count) => {
    const { sim, stores, run } = await cluster(count);
    const { loads, load } = failing(sim);
    const worksAtMs = sim.nowMs + 1_000;
    const loader = () => (sim.nowMs < worksAtMs ? load() : 1);
    const calls = range(100).map((index) => stores[index % count].getOrSet("k", loader));
    const failed = (await run(Promise.allSettled(calls))).filter(({ reason }) => reason);
    expect(loads.most).toBe(1);
    expect(failed.length).toBeLessThanOrEqual(10);
  },
);

test("getOrSet runs up to 100 loaders in parallel for a key whose loads keep failing, and only one after loads succeed again", {
  tags: "slow",
}, async () => {
  const { sim, stores, run } = await cluster(3);
  const { loads, load } = failing(sim);
  const burst = (loader) => range(450).map((index) => stores[index % 3].getOrSet("k", loader));
  const results = await run(Promise.allSettled(burst(load)));
  expect([loads.most, new Set(results.map(({ reason }) => reason)).size]).toEqual([100, 450]);
  await sim.runForAsync(1_100);
  const healthy = vi.fn(() => after(sim, 100, 1));
  await run(Promise.all(burst(healthy)));
  expect(healthy).toHaveBeenCalledOnce();
});

test("after a getOrSet loader fails at one member, exactly one of the other waiting members runs its loader", async () => {
  const { sim, stores, store, run } = await cluster(3);
  const [sick, healthy] = [vi.fn(failing(sim).load), vi.fn(() => after(sim, 100, 1))];
  const calls = range(5).map(() => store.getOrSet("k", sick));
  await sim.runForAsync(50);
  calls.push(...stores.slice(1).map((each) => each.getOrSet("k", healthy)));
  await run(Promise.allSettled(calls));
  expect([sick.mock.calls.length, healthy.mock.calls.length]).toEqual([1, 1]);
});

test("getOrSet succeeds at a healthy member without waiting behind every call that another member has queued with a hanging loader", async () => {
  const { sim, stores, store, run } = await cluster(2);
  const onFailed = vi.fn();
  for (const _ of range(9)) store.getOrSet("k", hang, { loadTimeoutMs: 500 }).catch(onFailed);
  await sim.runForAsync(1_100);
  expect(await run(stores[1].getOrSet("k", () => 1))).toBe(1);
  expect(onFailed).toHaveBeenCalledTimes(2);
});

test("a getOrSet call made just as one loader stores the key's value returns without waiting for a second loader that hangs", async () => {
  const { sim, stores } = await cluster(2, { holderCount: 1 });
  const call = (loader) => stores[1].getOrSet("k", loader).catch(() => {});
  const { load } = failing(sim);
  const onLateCall = vi.fn();
  await sim.runForAsync(3_000);
  const recover = async () => {
    await after(sim, 50);
    // Start ten calls around the moment when the value is stored, so that some of them find the key still absent just
    // before that.
    for (const index of range(10)) sim.after(index / 10, () => call(hang).then(onLateCall));
    return after(sim, 0.6, 1);
  };
  const slowLoad = () => after(sim, 2_000).then(load);
  for (const loader of [slowLoad, load, hang, recover, hang]) void call(loader);
  await sim.runForAsync(3_000);
  expect(onLateCall).toHaveBeenCalledTimes(10);
});

test("concurrent getOrSet calls all fail with STORE_FULL if the loaded value does not fit, and each member runs the loader only once", async () => {
  const { sim, stores, run } = await cluster(2, { maxBytes: 1_000 });
  const load = vi.fn(() => after(sim, 100, "x".repeat(2_000)));
  const call = (index) => stores[index % 2].getOrSet("k", load).catch(({ code }) => code);
  expect(new Set(await run(Promise.all(range(20).map(call))))).toEqual(new Set(["STORE_FULL"]));
  expect(load).toHaveBeenCalledTimes(2);
});

test("getOrSet calls finish within a second after the crash of the member that was loading their keys", async () => {
  const { sim, stores, store, run } = await cluster(3);
  for (const index of range(9)) void stores[2].getOrSet(`k${index}`, hang);
  await sim.runForAsync(100);
  const startMs = sim.nowMs;
  sim.crash(sim.peer(2));
  await run(Promise.all(range(9).map((index) => store.getOrSet(`k${index}`, () => 1))));
  expect(sim.nowMs - startMs).toBeLessThan(1_000);
});

test("a loop that polls a store key with get() does not starve timers, and successive reads return separate objects", async () => {
  const { sim, store, run } = await cluster(1);
  await run(store.set("k", { isDone: false }));
  sim.after(3, () => store.delete("k"));
  const seen = [];
  const poll = async () => {
    for (let value = await store.get("k"); value; value = await store.get("k")) seen.push(value);
  };
  await run(poll());
  expect(seen[0]).not.toBe(seen[1]);
});

test("a store write with a short timeout succeeds although a paused member has recently read the key", async () => {
  const { sim, run } = await cluster(2);
  const reader = sim.peer(0).peer.store("other", { hold: false });
  const writer = sim.peer(1).peer.store("other", { timeoutMs: 100 });
  await run(writer.ready());
  for (let left = 3; left > 0; left -= 1) await run(reader.get("k"));
  sim.pause(sim.peer(0));
  expect(await run(writer.set("k", 1))).toBe(true);
});
