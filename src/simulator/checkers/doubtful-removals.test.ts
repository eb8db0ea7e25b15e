// Removing a member that a minority of peers can still reach is not a violation, but is counted as a "doubtful"
// removal.

import { expect, test } from "vitest";
import { Simulator } from "../world/simulator.js";
import { CheckerSet } from "./checker-set.js";

const PING_PERIOD_MS = 200;

/**
 * Runs `happens` on a healthy cluster of eight. Returns how often a running member was removed although a minority of
 * the peers could still reach it.
 */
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

test("the simulator counts a member's removal in doubtfulRemovals, and reports no violation, if one peer could still reach that member", {
  tags: "slow",
}, () => {
  const removals = doubtfulRemovals((sim) => sim.partition([sim.peer(0)], sim.peers.slice(2)));
  expect(removals).toBeGreaterThan(0);
});

test("the simulator does not count the removal of a crashed or fully unreachable member in doubtfulRemovals", () => {
  expect(doubtfulRemovals((sim) => sim.crash(sim.peer(5)))).toBe(0);
  expect(doubtfulRemovals((sim) => sim.partition([sim.peer(7)], sim.peers.slice(0, 7)))).toBe(0);
});
