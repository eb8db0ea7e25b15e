// `getOrSet`, and what reads from a member's own memory must not change.

import { expect, test, vi } from "vitest";
import { cluster, range } from "./support/stores.js";

const after = (sim, ms, value) => new Promise((resolve) => sim.after(ms, () => resolve(value)));
const hang = () => new Promise(() => {});

test("a thousand calls at five members load once", async () => {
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
  ["returns nothing", () => undefined, "INVALID_VALUE"],
])("a loader that %s fails only its own call", async (_, load, code) => {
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
});

test.each([
  ["delete", "k"],
  ["clear", {}],
])(
  "a %s during a load keeps its value from the store, and from later calls",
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

test("the loads of a member that dies are passed on at once", async () => {
  const { sim, stores, store, run } = await cluster(3);
  for (const index of range(9)) stores[2].getOrSet(`k${index}`, hang);
  await sim.runForAsync(100);
  const startMs = sim.nowMs;
  sim.crash(sim.peer(2));
  await run(Promise.all(range(9).map((index) => store.getOrSet(`k${index}`, () => 1))));
  expect(sim.nowMs - startMs).toBeLessThan(1_000);
});

test("a loop that polls a key lets timers run, and each read gets an object of its own", async () => {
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

test("a write with a short timeout waits for no reader", async () => {
  const { sim, run } = await cluster(2);
  const reader = sim.peer(0).peer.store("other", { hold: false });
  const writer = sim.peer(1).peer.store("other", { timeoutMs: 100 });
  await run(writer.ready());
  for (let left = 3; left > 0; left -= 1) await run(reader.get("k"));
  sim.pause(sim.peer(0));
  expect(await run(writer.set("k", 1))).toBe(true);
});
