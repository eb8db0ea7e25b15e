// Tests `HonestWatch`, which measures the fraction of time for which honest members are missing from each other's
// lists.

import { expect, test } from "vitest";
import { Simulator } from "../../../src/simulator/world/simulator.js";
import { HonestWatch } from "./honest-watch.js";

test("HonestWatch measures how long watched peers are missing from each other's member lists, and ignores unwatched peers", () => {
  const sim = new Simulator({ seed: 1, peers: 4, start: "converged" });
  const [a, b, c, d] = [sim.peer(0), sim.peer(1), sim.peer(2), sim.peer(3)];
  const watch = new HonestWatch(sim, [a, b, c]);
  sim.runFor(10_000);
  expect(watch.lostShare).toBe(0);
  sim.crash(d);
  sim.runFor(10_000);
  expect(watch.lostShare).toBe(0);
  sim.crash(c);
  sim.runFor(20_000);
  // The three watched peers form six (observer, member) pairs. The crashed peer is missing from the other two peers'
  // lists for nearly half of the time, and nobody is missing from its own list. So the expected share is just under 2/6
  // × 1/2 = 1/6.
  expect(watch.lostShare).toBeGreaterThan(0.16);
  expect(watch.lostShare).toBeLessThan(1 / 6);
});
