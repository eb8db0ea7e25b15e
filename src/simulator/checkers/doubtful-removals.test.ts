// Removing a member that some peers still reach is not a violation, but is counted.

import { expect, test } from "vitest";
import { Simulator } from "../world/simulator.js";
import { CheckerSet } from "./checker-set.js";

const PING_PERIOD_MS = 200;

/** The doubtful removals in an otherwise healthy cluster of eight after `happens`. */
function doubtfulRemovals(happens: (sim: Simulator) => void): number {
  const sim = new Simulator({ seed: 1, peers: 8, options: { pingPeriodMs: PING_PERIOD_MS } });
  const checkers = new CheckerSet(sim, { pingPeriodMs: PING_PERIOD_MS });
  sim.observe(checkers);
  sim.runFor(6_000);
  happens(sim);
  sim.runFor(15_000);
  expect(checkers.violations).toEqual([]);
  return checkers.doubtfulRemovals;
}

test("a removal is doubtful if exactly one peer can still reach the member", () => {
  const removals = doubtfulRemovals((sim) => sim.partition([sim.peer(0)], sim.peers.slice(2)));
  expect(removals).toBeGreaterThan(0);
});

test("the removal of a crashed or unreachable member is not doubtful", () => {
  expect(doubtfulRemovals((sim) => sim.crash(sim.peer(5)))).toBe(0);
  expect(doubtfulRemovals((sim) => sim.partition([sim.peer(7)], sim.peers.slice(0, 7)))).toBe(0);
});
