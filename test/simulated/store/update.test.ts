import { expect, test, vi } from "vitest";
import { cluster, range } from "./cluster.js";

const add = (count = 0) => count + 1;

test("concurrent store.update() calls from three members are each applied once, and are batched into far fewer writes", async () => {
  const { stores, store, run, sum } = await cluster(3);
  const results = await run(
    Promise.all(range(300).map((id) => stores[id % 3].update("ids", (ids = []) => [...ids, id]))),
  );
  expect(results.map((ids) => ids.at(-1))).toEqual(range(300));
  expect((await run(store.get("ids"))).sort((a, b) => a - b)).toEqual(range(300));
  expect(sum("writes")).toBeLessThan(30);
});

test.each([0, 1])(
  "store.update() calls from a non-holder succeed while holder %i updates the same key continuously",
  async (index) => {
    const { stores, run } = await cluster(3, { holderCount: 2, timeoutMs: 1_000 });
    let isOver = false;
    const loop = (async () => {
      while (!isOver) await stores[index].update("count", add);
    })();
    for (const _ of range(3)) expect(await run(stores[2].update("count", add))).toBeGreaterThan(0);
    isOver = true;
    await run(loop);
  },
);

test("store calls queued behind an update() of the same key keep their order, even if the update is retried while its member is leaving", async () => {
  const { sim, stores, store, run } = await cluster(2, { holderCount: 1 });
  const [, caller] = stores;
  const conflicting = (count) => {
    if (count === undefined) void store.set("key", 10);
    return add(count);
  };
  const calls = [
    caller.update("key", conflicting),
    caller.get("key"),
    caller.delete("key"),
    caller.update("key", add),
  ];
  await run(sim.peer(1).peer.leave());
  expect(await Promise.all(calls)).toEqual([11, 11, true, 1]);
});

test("store.update() applies its ttlMs only to an absent key, and does not undo a concurrent touch", async () => {
  const { sim, stores, store, run } = await cluster(2, { holderCount: 1 });
  await run(store.update("brief", add, { ttlMs: 1_000 }));
  await run(store.update("brief", add, { ttlMs: Infinity }));
  await run(store.set("touched", 1, { ttlMs: 1_000 }));
  await run(stores[1].update("touched", (count) => store.touch("touched", 9_000) && count + 1));
  await sim.runForAsync(1_100);
  expect(await run(Promise.all([store.get("brief"), store.get("touched")]))).toEqual([
    undefined,
    2,
  ]);
});

test("a store.update() whose function throws or returns an invalid value fails only its own call, and leaves the value unchanged", async () => {
  const { store, run } = await cluster(1);
  const changes = [
    () => [1],
    (list) => void list.push(2),
    () => expect.fail("its own error"),
    () => Promise.reject(new Error("late")),
    () => "x".repeat(2 ** 21),
    () => 1n,
    "no function",
    (list) => [...list, 3],
  ];
  const calls = changes.map((change) =>
    store.update("key", change).catch(({ message }) => message),
  );
  const errors = [/its own error/, /synchronous/, /bytes/, /BigInt/, /needs a function/];
  expect(await run(Promise.all(calls))).toEqual([
    [1],
    [1],
    ...errors.map((error) => expect.stringMatching(error)),
    [1, 3],
  ]);
});

test("a store.update() and a call queued behind it both fail after about timeoutMs if the holder is unresponsive", async () => {
  const { sim, stores, run } = await cluster(2, { holderCount: 1, timeoutMs: 1_000 });
  const startMs = sim.nowMs;
  sim.pause(sim.peer(0));
  const calls = [stores[1].update("key", add), stores[1].delete("key")];
  const codes = await run(Promise.all(calls.map((call) => call.catch(({ code }) => code))));
  expect(codes).toEqual(["REQUEST_FAILED", "REQUEST_FAILED"]);
  expect(sim.nowMs - startMs).toBeLessThan(1_200);
});

test("a store.update() whose result does not fit in the store fails with STORE_FULL, without failing the updates batched with it", async () => {
  const { store, run } = await cluster(1, { maxBytes: 200_000 });
  const calls = ["a", "x".repeat(500_000), "b"].map((part) =>
    store.update("key", (text = "") => text + part).catch(({ code }) => code),
  );
  expect(await run(Promise.all(calls))).toEqual(["a", "STORE_FULL", "ab"]);
});

test("a store batches 1,000 small update() calls into one write, but splits six 1 MB updates over two writes", async () => {
  const { store, run, sum } = await cluster(1);
  await run(Promise.all(range(1_000).map(() => store.update("small", add))));
  expect(sum("writes")).toBe(1);
  await run(Promise.all(range(6).map(() => store.update("large", () => "x".repeat(1e6)))));
  expect(sum("writes")).toBe(3);
});

test("the timeout error of store.update() names its cause: repeated conflicts with other writes, or a holder that did not answer", async () => {
  const { sim, stores, store, run } = await cluster(2, { holderCount: 1, timeoutMs: 1_000 });
  const losing = stores[1].update("key", () => store.increment("key") && 0);
  await expect(run(losing)).rejects.toThrow(/lost \d+ of its attempts/);
  sim.pause(sim.peer(0));
  await expect(run(stores[1].update("key", add))).rejects.toThrow(
    /waited for its holder .*member$/,
  );
});

test("a store.update() from a member with 300 ms of latency succeeds at its second attempt, although the holder keeps updating the same key", async () => {
  const network = { latency: { oneWayMs: 300, jitterMs: 0 } };
  const { sim, stores, store, run } = await cluster(2, { holderCount: 1, network });
  const { environment } = sim.peer(0).peer;
  const compete = () => store.update("key", add).then(() => environment.setTimer(compete, 100));
  void compete();
  await run(stores[1].get("key"));
  const change = vi.fn(add);
  expect(await run(stores[1].update("key", change))).toBeGreaterThan(1);
  expect(change).toHaveBeenCalledTimes(2);
});

test("a store's statistics count one failure for an update() that times out, and one for the call queued behind it", async () => {
  const { sim, stores } = await cluster(2, { holderCount: 1, timeoutMs: 1_000 });
  sim.pause(sim.peer(0));
  void stores[1].update("key", add);
  await sim.runForAsync(100);
  void stores[1].delete("key");
  await sim.runForAsync(3_000);
  const { failures } = sim.peer(1).peer.storeStats()[0].calls;
  expect(Object.values(failures).reduce((sum, count) => sum + count)).toBe(2);
});

test("a store's memory accounting counts the bytes of a write queued behind an update() only once, and releases them afterwards", async () => {
  const { sim, store, run } = await cluster(1);
  const [{ core }] = sim.peer(0).peer.runtime.features.stores.members.values();
  const countCall = vi.spyOn(core.usage.guard, "countCall");
  await run(Promise.all([store.update("key", add), store.set("key", "x".repeat(100_000))]));
  let total = 0;
  for (const [bytes] of countCall.mock.calls) {
    total += bytes;
    expect(total).toBeLessThan(200_000);
  }
  expect([countCall.mock.calls.length > 0, total]).toEqual([true, 0]);
});

test.each([
  ["changes nothing", () => undefined],
  ["throws", (value) => expect(value).toBe("new")],
])(
  "store.update() passes the latest acknowledged value to its function, even if the function %s",
  async (_, change) => {
    const network = { latency: { oneWayMs: 5, jitterMs: 0 } };
    const { sim, stores, store, run } = await cluster(2, { holderCount: 1, network });
    await run(stores[1].set("key", "old"));
    const first = stores[1].update("key", () => undefined);
    // By now the holder has answered the first update's read, and the answer is in flight.
    await sim.runForAsync(7);
    sim.pause(sim.peer(1));
    await run(store.set("key", "new"));
    const second = stores[1].update("key", (value) => void change(value));
    sim.resume(sim.peer(1));
    expect(await run(Promise.all([first, second]))).toEqual(["old", "new"]);
  },
);

test("store.clear() removes the keys of earlier updates that were not awaited, and only those with its prefix", async () => {
  const { store, run } = await cluster(3);
  const keys = [...range(50).map((index) => `cart/${index}`), "other"];
  for (const key of keys) void store.update(key, add);
  await run(store.clear({ prefix: "cart/" }));
  expect((await run(Promise.all(keys.map((key) => store.get(key))))).filter(Boolean)).toEqual([1]);
});
