// The checker of promised times asks for what can be: whom a peer lists, it lists by the advertised address.

import { expect, test } from "vitest";
import { CheckerSet, Simulator } from "../../../src/simulator/index.js";

test("a join counts as seen even if the other peers are known by aliases", () => {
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
