// A process that stalls for far longer than the longest suspicion is removed and rejoins, and the
// answers that it missed meanwhile get no other member removed.

import { expect, test } from "vitest";
import { type SimPeer, Simulator } from "../../src/simulator/index.js";
import { isListedByNone, type ListChange, ListWatch } from "../support/removals.js";

/** Eight ping periods; see nativeTiming. */
const LONGEST_SUSPICION_MS = 8_000;

test.each([1, 2, 3])(
  "a process paused for ten suspicion timeouts is removed once and rejoins (seed %i)",
  (seed) => {
    const sim = new Simulator({ seed, peers: 20, start: "converged" });
    sim.runFor(5_000);
    const sleeper = sim.peer(3);
    const others = sim.peers.filter((peer) => peer !== sleeper);
    const lists = new ListWatch(sim);
    sim.pause(sleeper);
    sim.runFor(10 * LONGEST_SUSPICION_MS);
    expect(isListedByNone(others, sleeper)).toBe(true);
    expect(lists.removed).toEqual([sleeper.name]);

    sim.resume(sleeper);
    sim.expectAgreement({ withinMs: 3_000 });
    sim.runFor(60_000);
    expect(lists.removed).toEqual([sleeper.name]);
    // Each peer removes it once: it does not flap.
    expect(lists.removals).toHaveLength(others.length);
    expect(sim.agrees).toBe(true);
  },
);

test("when half of a cluster pauses, only the paused peers are removed, and all rejoin", () => {
  const sim = new Simulator({ seed: 1, peers: 20, start: "converged" });
  sim.runFor(5_000);
  const sleepers = sim.peers.slice(0, 10);
  const lists = new ListWatch(sim);
  for (const sleeper of sleepers) sim.pause(sleeper);
  sim.runFor(10 * LONGEST_SUSPICION_MS);
  expect(lists.removed).toEqual(namesOf(sleepers));
  for (const sleeper of sleepers) sim.resume(sleeper);
  sim.expectAgreement({ withinMs: 10_000 });
  sim.runFor(30_000);
  // The resumed peers receive declarations about each other, and remove no peer that stayed awake.
  expect(lists.removed).toEqual(namesOf(sleepers));
  expect(sim.agrees).toBe(true);
});

function namesOf(peers: readonly SimPeer[]): string[] {
  return peers.map(({ name }) => name).sort();
}

test.each([6, 7])(
  "evidence against a member from before a sleep does not count afterwards (seed %i)",
  (seed) => {
    const sim = new Simulator({ seed, peers: 6, start: "converged" });
    sim.runFor(2_000);
    const [sleeper, judge] = [sim.peer(3), sim.peer(0)];
    const lists = new ListWatch(sim);
    sim.sleep(sleeper);
    sim.runFor(1_900);
    sim.sleep(judge);
    sim.runFor(100);
    sim.wake(sleeper);
    sim.runFor(5_000);
    sim.wake(judge);
    sim.runFor(10_000);
    const isMeant = ({ by, of }: ListChange): boolean => by === judge.name && of === sleeper.name;
    expect(lists.removals.filter(isMeant)).toEqual([]);
  },
);
