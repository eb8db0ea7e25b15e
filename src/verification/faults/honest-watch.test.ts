// The share of the time for which honest members are missing from honest lists.

import { expect, test } from "vitest";
import { Simulator } from "../../simulator/world/simulator.js";
import { HonestWatch } from "./honest-watch.js";

test("measures the time from removal to rejoin, for watched peers only", () => {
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
  // Two of six pairs, for nearly half of the time; those of the crashed one itself are not missing.
  expect(watch.lostShare).toBeGreaterThan(0.16);
  expect(watch.lostShare).toBeLessThan(1 / 6);
});
