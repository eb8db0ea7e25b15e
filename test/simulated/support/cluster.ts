// Helpers that start a stable simulated cluster and wait for its member lists to be complete.

import { expect } from "vitest";
import { Simulator } from "../../../src/simulator/index.js";

/** Returns a converged cluster of peers without seeds that has run for five seconds. */
export function cluster(seed: number, peers: number): Simulator {
  const sim = new Simulator({ seed, peers, start: "converged", seedsOf: () => [] });
  sim.runFor(5_000);
  return sim;
}

/**
 * Runs the simulation until the size of each running peer's member list equals the number of running peers. Fails the
 * test if that takes longer than `withinMs`.
 */
export function expectFullMemberLists(sim: Simulator, withinMs: number): void {
  const isWhole = () => sim.running.every(({ listSize }) => listSize === sim.running.length);
  expect(sim.runUntil(isWhole, { withinMs })).toBeDefined();
}
