// Tests that the promised-times checker expects a member to be listed under its advertised address, and not under the
// address that it listens on.

import { expect, test } from "vitest";
import { CheckerSet, Simulator } from "../../../src/simulator/index.js";

test("the promised-times checker accepts a join when another member is listed under a different advertised address", () => {
  const sim = new Simulator({
    seed: 1,
    peers: 4,
    start: "stopped",
    options: { pingPeriodMs: 200 },
    optionsOf: (index) => (index === 3 ? { advertiseAddress: "10.0.0.3:7946" } : undefined),
  });
  const checkers = new CheckerSet(sim, { pingPeriodMs: 200, probeTimeoutMs: 500 });
  sim.observe(checkers);
  const joining = sim.peer(1);
  for (const peer of [sim.peer(0), sim.peer(3)]) sim.restart(peer);
  sim.runFor(10_000);
  sim.restart(joining);
  sim.runFor(3_000);
  expect(joining.peer.members().size).toBe(3);
  expect(checkers.violations).toEqual([]);
});
