// Tests `TruthChecker`: a healthy peer is mocked to report something false about itself, and the checker must detect
// it.

import { expect, test, vi } from "vitest";
import type { QueueName } from "../../peer/engine/stats.js";
import type { PeerHealth } from "../../peer/network/peer-health.js";
import { Simulator } from "../world/simulator.js";
import { TruthChecker } from "./truth.js";

/** Creates a small converged cluster, and a function that returns the checker's violations for one of its peers. */
function cluster() {
  const sim = new Simulator({ seed: 1, peers: 3, start: "converged" });
  const violations: string[] = [];
  const violate = (invariant: string, message: string): void => {
    violations.push(`${invariant}: ${message}`);
  };
  const checker = new TruthChecker({ sim, pingPeriodMs: 1_000, violate });
  const one = sim.peer(1);
  const check = (): string[] => {
    checker.check(one);
    return violations.splice(0);
  };
  return { sim, one, check };
}

test("the simulator's TruthChecker accepts a correct health report, both from a joined peer and from a peer that has lost its cluster", () => {
  const { sim, one, check } = cluster();
  expect(one.peer.health().isJoined).toBe(true);
  expect(check()).toEqual([]);
  sim.crash(sim.peer(0));
  sim.crash(sim.peer(2));
  sim.runFor(60_000);
  expect(one.peer.health().isJoined).toBe(false);
  expect(check()).toEqual([]);
});

test("the simulator's TruthChecker reports a peer whose health() returns isJoined: true together with a reason for not having joined", () => {
  const { one, check } = cluster();
  const health: PeerHealth = { isJoined: true, score: 0, reason: "its seeds are silent" };
  vi.spyOn(one.peer, "health").mockReturnValue(health);
  expect(check()).toEqual([expect.stringMatching(/^truth: .* its seeds are silent$/)]);
});

test("the simulator's TruthChecker reports a peer whose health() returns isJoined: false without a reason", () => {
  const { sim, one, check } = cluster();
  sim.crash(sim.peer(0));
  sim.crash(sim.peer(2));
  sim.runFor(60_000);
  vi.spyOn(one.peer, "health").mockReturnValue({ isJoined: false, score: 0 });
  expect(check()).toEqual([expect.stringMatching(/^truth: .* not why$/)]);
});

test.each<QueueName>(["unsentBytes", "links"])(
  "the simulator's TruthChecker reports a peer whose queue %s exceeds its limit",
  (name) => {
    const { one, check } = cluster();
    const stats = one.peer.stats();
    const { limit } = stats.queues[name];
    const holds = (length: number): void => {
      const queues = { ...stats.queues, [name]: { length, limit } };
      vi.spyOn(one.peer, "stats").mockReturnValue({ ...stats, queues });
    };
    holds(limit);
    expect(check()).toEqual([]);
    holds(limit + 1);
    expect(check()).toEqual([expect.stringContaining(`limits: ${one.address} holds ${limit + 1}`)]);
  },
);
