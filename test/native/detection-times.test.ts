// Time to remove a member that is silent or on a bad line, and what watching costs at rest.

import { expect, test } from "vitest";
import { Simulator } from "../../src/simulator/index.js";
import { isListedByNone, ListWatch } from "../support/removals.js";

const SEEDS = [1, 2, 3, 4, 5];

/** Each seed meets the watchers' turns at another phase. */
function cluster(seed: number, peers: number): Simulator {
  const sim = new Simulator({ seed, peers, start: "converged", seedsOf: () => [] });
  sim.runFor(15_000 + 370 * seed);
  return sim;
}

test.each(SEEDS.flatMap((seed) => [3, 5, 16].map((peers) => [peers, seed] as const)))(
  "a vanished host of %i is removed by all within 3.5 s (seed %i)",
  (peers, seed) => {
    const sim = cluster(seed, peers);
    const gone = sim.peer(seed % peers);
    sim.killHost(gone);
    const isRemoved = () => isListedByNone(sim.running, gone);
    expect(sim.runUntil(isRemoved, { withinMs: 3_500 })).toBeDefined();
  },
);

test.each([2, 5, 16])("a peer of %i at rest sends a probe about every second period", (peers) => {
  const sim = cluster(1, peers);
  const sent = () => sim.peers.reduce((sum, { host }) => sum + host.counters.messagesSent, 0);
  const before = sent();
  sim.runFor(60_000);
  // Each probe has an ack.
  expect((sent() - before) / 2 / peers / 60).toBeLessThan(0.56);
});

test.each(SEEDS)(
  "a member that loses most packets is out after 20 s, and stays out (seed %i)",
  (seed) => {
    const sim = cluster(seed, 14);
    const lossy = sim.peer(1);
    const others = sim.peers.filter((peer) => peer !== lossy);
    const lists = new ListWatch(sim);
    sim.lose([lossy], others, 0.8);
    sim.runFor(20_000);
    expect(isListedByNone(others, lossy)).toBe(true);
    const returns = lists.additions.length;
    sim.runFor(20_000);
    expect(lists.additions.slice(returns).filter(({ of }) => of === lossy.name)).toEqual([]);
    expect(lists.removedByOthersThan(lossy)).toEqual([lossy.name]);
  },
);

test.each(SEEDS)("short splits do not count as a bad line of the minority (seed %i)", (seed) => {
  const sim = new Simulator({ seed, peers: 6, start: "converged", seedsOf: () => [] });
  sim.runFor(5_000);
  const lists = new ListWatch(sim);
  const isWhole = () => sim.running.every(({ listSize }) => listSize === 6);
  for (let split = 0; split < 3; split += 1) {
    sim.partition(sim.peers.slice(0, 2), sim.peers.slice(2));
    sim.runFor(4_000);
    sim.heal();
    // Declarations that were under way at the heal take effect first.
    sim.runFor(1_500);
    expect(sim.runUntil(isWhole, { withinMs: 1_500 })).toBeDefined();
    sim.runFor(6_000);
  }
  const isMinority = (name: string) => name === "peer-0" || name === "peer-1";
  expect(lists.removals.filter(({ by, of }) => isMinority(by) === isMinority(of))).toEqual([]);
});
