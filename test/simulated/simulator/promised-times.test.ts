// Tests the simulator's `promised-times` checker, which enforces the documented time bounds. It must expect a member to
// be listed under its advertised address, and not under the address that it listens on.

import { expect, test } from "vitest";
import { CheckerSet, Simulator } from "../../../src/simulator/index.js";

test("the simulator's time-bound checker accepts a join even if a member's advertised address differs from its listening address", () => {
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
