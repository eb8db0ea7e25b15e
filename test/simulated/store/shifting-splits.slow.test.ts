// Three random splits in quick succession, with other sides each time, under load. The members last, so nothing
// excuses a stale result or a lost write.

import { expect, test } from "vitest";
import { Simulator } from "../../../src/simulator/index.js";
import { forkRandom } from "../../../src/simulator/world/random.js";
import { settle } from "../support/settle.js";
import { range } from "./cluster.js";

const KEYS = range(6).map((index) => `k${index}`);
/** These seeds split the members while a backup moves or is replaced. `SPLIT_SEEDS` sets the number of further seeds. */
const SEEDS = new Set([
  87,
  139,
  184,
  232,
  379,
  476,
  543,
  602,
  ...range(Number(process.env["SPLIT_SEEDS"] ?? 15)),
]);

function start(seed, random) {
  const count = 2 + Math.floor(random() * 6);
  const sim = new Simulator({
    seed,
    peers: count,
    options: { pingPeriodMs: random() < 0.5 ? 200 : 1_000 },
    network: { latency: { oneWayMs: 0.2 + random() * random() * 15, jitterMs: 1 } },
  });
  const faults = [];
  const onError = ({ message }) => faults.push(message);
  const stores = sim.peers.map(({ peer, index }) =>
    peer.runtime.features.stores.open("s", { hold: index < 2 || random() < 0.85, onError }, 3),
  );
  return { sim, stores, faults };
}

/** Splits the members in both directions, in one direction, or with one member that reaches both sides. */
function split(sim, random) {
  const peers = sim.peers.map((peer) => [random(), peer]).sort(([a], [b]) => a - b);
  const others = peers.map(([, peer]) => peer);
  const some = others.splice(0, 1 + Math.floor(random() * (others.length - 1)));
  const draw = random();
  if (draw < 0.5) sim.partition(some, others);
  else if (draw < 0.8) sim.cut(some, others);
  else sim.partition(some, others.slice(1));
}

test.each([...SEEDS])("shifting splits with seed %i give no stale result", async (seed) => {
  const random = forkRandom(seed, "shifting splits");
  const pick = (items) => items[Math.floor(random() * items.length)];
  const { sim, stores, faults } = start(seed, random);
  const highest = new Map(KEYS.map((key) => [key, 0]));
  const counted = new Set();
  const call = async (store, key, isWrite) => {
    const least = highest.get(key) + Number(isWrite);
    const value = isWrite ? (await store.increment(key)).value : ((await store.get(key)) ?? 0);
    if (value < least) faults.push(`${key} gave ${value} after ${least}, at ${sim.nowMs} ms`);
    if (isWrite && counted.has(`${key} ${value}`)) faults.push(`${key} gave ${value} twice`);
    if (isWrite) counted.add(`${key} ${value}`);
    highest.set(key, Math.max(highest.get(key), value));
  };
  let isOver = false;
  const work = () => {
    const { host, index } = pick(sim.peers);
    host.work(0, () => void call(stores[index], pick(KEYS), random() < 0.6).catch(() => {}));
    if (!isOver) sim.after(random() * 160, work);
  };
  await sim.runForAsync(6_000);
  work();
  for (let round = 0; round < 3; round += 1) {
    await sim.runForAsync(4_000 * random() ** 2);
    split(sim, random);
    await sim.runForAsync(12_000 * random() ** 2);
    if (random() < 0.85) sim.heal();
  }
  sim.heal();
  await sim.runForAsync(8_000);
  isOver = true;
  await settle(sim, Promise.all(KEYS.map((key) => call(stores[0], key, false))));
  expect(faults).toEqual([]);
  expect(counted.size).toBeGreaterThan(0);
});
