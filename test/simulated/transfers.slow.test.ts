// Tests bulk transfers over a network with a round-trip time of 40 ms, in virtual time.

import { expect, test } from "vitest";
import { Simulator } from "../../src/simulator/index.js";

const VALUE = Buffer.alloc(100, 1);
const STEP_MS = 20;

/** Starts one member, and returns it with a `join` function that starts a second member. */
async function pair() {
  const network = { latency: { oneWayMs: 20, jitterMs: 1 } };
  const sim = new Simulator({ seed: 1, peers: 2, start: "stopped", network });
  const [old, fresh] = sim.peers;
  sim.restart(old, { seeds: [] });
  await sim.runForAsync(3_000);
  const join = async () => {
    sim.restart(fresh, { seeds: [old.address] });
    await sim.runForAsync(1);
    return fresh.peer;
  };
  /**
   * Runs the simulation until `isReached` returns true, and returns the elapsed virtual time. Fails the test after
   * `withinMs`.
   */
  const until = async (isReached, withinMs) => {
    let tookMs = 0;
    for (; tookMs < withinMs && !isReached(); tookMs += STEP_MS) await sim.runForAsync(STEP_MS);
    expect(isReached()).toBe(true);
    return tookMs;
  };
  const settled = async (promise, withinMs) => {
    let isDone = false;
    void promise.then(() => (isDone = true));
    return await until(() => isDone, withinMs);
  };
  return { sim, old, join, until, settled };
}

test("a newly joined member receives 100,000 presence entries within 3 s", async ({ annotate }) => {
  const { old, join, settled } = await pair();
  const online = old.peer.presence("online");
  for (let user = 0; user < 100_000; user += 1) online.set(`user-${user}`, VALUE);
  const copy = (await join()).presence("online");
  await annotate(`${await settled(copy.ready(), 3_000)} ms`);
  expect(copy.size).toBe(100_000);
});

test.for([1, 10_000])(
  "a newly joined member that awaits ready() on %i of 10,000 maps receives all the maps within 3 s",
  async (count, { annotate }) => {
    const { old, join, settled } = await pair();
    for (let map = 0; map < 10_000; map += 1) old.peer.map(`map-${map}`).set("key", VALUE);
    const peer = await join();
    const waits = Array.from({ length: count }, (_, map) => peer.map(`map-${map}`).ready());
    await annotate(`${await settled(Promise.all(waits), 3_000)} ms`);
    expect(peer.stats().mapKeys).toBe(10_000);
  },
);

test("a newly joined member catches up with presence even if megabytes of entries change during the transfer of its initial snapshot", async () => {
  const { sim, old, join, until } = await pair();
  const online = old.peer.presence("online");
  const value = Buffer.alloc(10_000);
  for (let user = 0; user < 1_000; user += 1) online.set(`user-${user}`, value);
  // At this bandwidth the snapshot takes 5 s, during which 2.5 MB of entries change.
  sim.narrow(old, 2_000);
  let turn = 0;
  (function churn() {
    turn += 1;
    online.set(`user-${turn % 1_000}`, Buffer.alloc(10_000, 1 + (turn % 251)));
    old.peer.presence("turn").set("turn", Buffer.from(`${turn}`));
    sim.after(STEP_MS, churn);
  })();
  const copy = (await join()).presence("turn");
  await until(
    () => turn > 10 && turn - Number(`${Buffer.from(copy.get("turn")[0]?.value ?? "0")}`) < 5,
    15_000,
  );
});

test.for([
  ["one large map", 1],
  ["many maps", 1_000],
])("leave() waits past leaveTimeoutMs to hand over %s on a slow link", async ([, count]) => {
  const { sim, old, join, until, settled } = await pair();
  const peer = await join();
  await settled(peer.ready(), 3_000);
  sim.narrow(old, 1_000);
  for (let key = 0; key < 1_000; key += 1)
    old.peer.map(`map-${key % count}`).set(`${key}`, Buffer.alloc(10_000));
  sim.leave(old);
  expect(await until(() => !old.isRunning, 20_000)).toBeGreaterThan(5_000);
  expect(peer.stats().mapKeys).toBe(1_000);
});

test("a shard with 8 MB of state moves intact within 2.5 s", async () => {
  const { old, join, until } = await pair();
  const state = Buffer.alloc(8_000_000, "abcdefg");
  let received: Uint8Array | undefined;
  old.peer.shards("large", { count: 1, open: () => 0, close: () => state });
  await until(() => old.peer.stats().shardsOpen === 1, 5_000);
  old.peer.cordon();
  (await join()).shards("large", { count: 1, open: (_, bytes) => (received = bytes) });
  await until(() => received !== undefined, 2_500);
  expect(state.equals(received)).toBe(true);
});
