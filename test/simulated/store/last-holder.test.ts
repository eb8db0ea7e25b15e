// Tests how the last holder of a store passes its keys to a successor that is only just starting.

import { expect, test, vi } from "vitest";
import { Simulator } from "../../../src/simulator/index.js";
import { testEach } from "../../support/test-sets.js";
import { settle } from "../support/settle.js";
import { range, SHARDS } from "./cluster.js";

const KEYS = range(50).map((index) => `key-${index}`);
const open = ({ peer }, options = {}, shardCount = SHARDS) =>
  peer.runtime.features.stores.open("s", { onError() {}, ...options }, shardCount);

/** Starts `count` holders and fills their store. One more peer is left to be their successor. */
async function holders(count, { storeOptions, shardCount, keys = KEYS, ...options } = {}) {
  const sim = new Simulator({ seed: 1, peers: count + 1, start: "stopped", ...options });
  const olds = sim.peers.slice(0, count);
  const next = sim.peers[count];
  const seeds = [olds[0].address];
  for (const old of olds) sim.restart(old, { seeds });
  const stores = olds.map((old) => open(old, storeOptions, shardCount));
  await settle(sim, Promise.all(stores.map((store) => store.ready())));
  await settle(sim, Promise.all(keys.map((key) => stores[0].set(key, new Uint8Array(10_000)))));
  for (const { peer } of olds) void peer.cordon("it shuts down", { untilRestart: true });
  await sim.runForAsync(1_000);
  const keptCount = async () => {
    const values = await settle(sim, Promise.all(KEYS.map((key) => open(next).get(key))));
    return values.filter(Boolean).length;
  };
  return { sim, olds, next, start: () => sim.restart(next, { seeds }), keptCount };
}

test.each([
  ["has opened the store", { opensAfterMs: 0 }],
  ["opens the store during the transfer", { opensAfterMs: 5 }],
  ["opens the store during a slow transfer", { opensAfterMs: 300, bytesPerMs: 500 }],
  ["is not ready yet", { opensAfterMs: 300, ready: "auto" }],
])(
  "a sole holder that leaves as soon as it lists a newcomer loses no key if the newcomer %s",
  async (_, { opensAfterMs, bytesPerMs, ready }) => {
    const optionsOf = (index) => (index === 1 ? { ready } : undefined);
    const { sim, olds, next, start, keptCount } = await holders(1, { optionsOf });
    sim.narrow(olds[0], bytesPerMs);
    start();
    while (olds[0].peer.members().size < 2) await sim.runForAsync(0.25);
    sim.after(opensAfterMs, () => open(next));
    await settle(sim, olds[0].peer.leave());
    expect(await keptCount()).toBe(KEYS.length);
  },
);

testEach({ quick: [1], slow: [3] })(
  "%i holder(s) that all shut down wait until a successor serves their shards",
  async (count) => {
    const { sim, olds, next, start, keptCount } = await holders(count);
    let waitingCount = count;
    const ended = olds.map(async ({ peer }) => {
      await peer.runtime.awaitSuccessor(new AbortController().signal, 5_000);
      waitingCount -= 1;
      sim.crash(sim.peerAt(peer.address));
    });
    await sim.runForAsync(30_000);
    expect(waitingCount).toBe(count);
    // Slow the links, so that the transfer takes longer than the extra time for which a last holder keeps serving.
    for (const old of olds) sim.narrow(old, 50 / count);
    start();
    open(next);
    await settle(sim, Promise.all(ended));
    expect(await keptCount()).toBe(KEYS.length);
  },
);

test.each([
  [
    "waits for no successor if it has a disk, and a seed is its address",
    { dataDir: "data" },
    0,
    false,
  ],
  ["waits for a successor if it has no disk", {}, 0, true],
  ["waits for a successor if its disk may be replaced with it", { dataDir: "data" }, 1, true],
])("the only member %s", async (_, options, last, waits) => {
  const { sim, olds } = await holders(2, { options });
  const { peer } = olds[last];
  peer.uncordon();
  await sim.runForAsync(1_000);
  await settle(sim, olds[1 - last].peer.leave());
  void peer.cordon("it shuts down", { untilRestart: true });
  await sim.runForAsync(1_000);
  void peer.runtime.awaitSuccessor(new AbortController().signal);
  await sim.runForAsync(100);
  expect(peer.runtime.features.stores.isAwaitingSuccessor).toBe(waits);
});

test.each([
  ["for 5 s more", 5_000, () => {}],
  ["until its deadline", 0, (_, over) => over.abort()],
])(
  "after its successor has taken the shards, a last holder delays its shutdown %s",
  async (_, expectedMs, interrupt) => {
    const { sim, olds, next, start } = await holders(1);
    const [{ peer }] = olds;
    const over = new AbortController();
    const served = peer.runtime.awaitSuccessor(over.signal, 5_000);
    const endedAtMs = served.then(() => sim.nowMs);
    start();
    open(next);
    const { directory } = peer.runtime.features.stores.members.get("s");
    const haveMoved = () =>
      range(SHARDS).every((shard) => directory.holderOf(shard) === next.address);
    for (let step = 0; step < 1_000 && !haveMoved(); step += 1) await sim.runForAsync(10);
    await sim.runForAsync(200);
    const movedAtMs = sim.nowMs;
    interrupt(peer, over);
    expect((await settle(sim, endedAtMs)) - movedAtMs).toBeCloseTo(expectedMs, -3);
    expect(await served).toBeCloseTo(expectedMs, -3);
  },
);

test.each([
  ["has keys", 3, KEYS],
  ["is empty", 0, []],
])(
  "if all three holders of a one-shard store that %s shut down, %i of them wait for a successor",
  async (_, expected, keys) => {
    const { sim, olds, next, start } = await holders(3, { shardCount: 1, keys });
    let waitingCount = olds.length;
    const left = olds.map(async ({ peer }) => {
      await peer.runtime.awaitSuccessor(new AbortController().signal);
      waitingCount -= 1;
      await peer.leave();
    });
    await sim.runForAsync(10_000);
    expect(waitingCount).toBe(expected);
    start();
    open(next, {}, 1);
    await settle(sim, Promise.all(left));
  },
);

test.each([
  ["is killed", ({ sim, olds }) => sim.crash(olds[0])],
  ["leaves", ({ sim, olds }) => settle(sim, olds[0].peer.leave())],
])(
  "a last holder with a disk but no journal keeps its latest keys if it %s after a long wait",
  async (_, end) => {
    const onError = vi.fn();
    const storeOptions = { journal: false, onError };
    const cluster = await holders(1, { storeOptions, options: { dataDir: "disk" } });
    const {
      sim,
      olds: [old],
    } = cluster;
    old.peer.runtime.features.stores.saveEarly();
    await sim.runForAsync(1_000);
    await settle(sim, open(old, storeOptions).delete(KEYS[0]));
    await end(cluster);
    sim.restart(old, { seeds: [] });
    const store = open(old, storeOptions);
    const values = await settle(sim, Promise.all(KEYS.map((key) => store.get(key))));
    expect(values.map(Boolean)).toEqual(KEYS.map((_, index) => index > 0));
    expect(onError).not.toHaveBeenCalled();
  },
);

test.each([
  ["is killed", ({ sim, olds }) => sim.crash(olds[0])],
  ["leaves", ({ sim, olds }) => settle(sim, olds[0].peer.leave())],
  ["hands over", ({ sim, next }) => settle(sim, open(next).ready())],
])(
  "an heir has a last holder's latest keys if that holder %s after a long wait",
  async (_, end) => {
    const cluster = await holders(1);
    const { sim, olds, start, keptCount } = cluster;
    start();
    await sim.runForAsync(3_000);
    olds[0].peer.runtime.features.stores.saveEarly();
    await sim.runForAsync(1_000);
    await settle(sim, open(olds[0]).delete(KEYS[0]));
    await end(cluster);
    expect(await keptCount()).toBe(KEYS.length - 1);
  },
);

test.each([
  ["only calls the store", ({ next }) => open(next, { hold: false })],
  ["crashes", ({ sim, next }) => sim.after(500, () => sim.crash(next))],
  ["is paused", ({ sim, next }) => sim.after(500, () => sim.pause(next, 60_000))],
])("a last holder keeps taking writes if its heir %s", async (_, prepare) => {
  const cluster = await holders(1);
  const { sim, olds, start } = cluster;
  start();
  await sim.runForAsync(3_000);
  prepare(cluster);
  olds[0].peer.runtime.features.stores.saveEarly();
  await sim.runForAsync(600);
  const written = await settle(sim, Promise.all(KEYS.map((key) => open(olds[0]).set(key, 1))));
  expect(written).not.toContain(false);
});

test("a holder that becomes the last holder late in its shutdown still waits for a successor", async () => {
  const { sim, olds, next, start, keptCount } = await holders(2);
  const [first, second] = olds.map(({ peer }) => peer);
  second.uncordon();
  await sim.runForAsync(1_000);
  await settle(sim, first.runtime.awaitSuccessor(new AbortController().signal));
  await settle(sim, second.cordon("it shuts down"));
  const left = first.leave();
  await sim.runForAsync(20_000);
  sim.crash(olds[1]);
  start();
  open(next);
  await settle(sim, left);
  expect(await keptCount()).toBe(KEYS.length);
});

test.each([
  ["evicts", { storeOptions: { whenFull: "evict" } }, () => {}],
  ["has a backing store", {}, ({ runtime }) => runtime.checks.backedStores.add("s")],
  ["is empty", {}, (peer) => Promise.all(KEYS.map((key) => open({ peer }).delete(key)))],
])("a sole holder awaits no successor if its store %s", async (_, options, prepare) => {
  const { sim, olds } = await holders(1, options);
  const [{ peer }] = olds;
  await settle(sim, Promise.resolve(prepare(peer)));
  const beganAtMs = sim.nowMs;
  await peer.runtime.awaitSuccessor(new AbortController().signal);
  expect(sim.nowMs).toBe(beganAtMs);
});

test("an heir that restarts does not wait for the disk of the last holder", async () => {
  const { sim, olds, next, start, keptCount } = await holders(1, { options: { dataDir: "data" } });
  start();
  await sim.runForAsync(3_000);
  sim.leave(olds[0]);
  await sim.runForAsync(5_000);
  sim.restart(next, { seeds: [] });
  expect(await keptCount()).toBe(KEYS.length);
});
