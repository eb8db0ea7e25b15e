// Many peers start at the same moment, and each learns of the others without waiting for its period.

import { expect, test } from "vitest";
import { Simulator } from "../../src/simulator/index.js";

test.each([3, 10, 50])(
  "%i peers that start together list each other within a third of a ping period",
  (peers) => {
    for (let seed = 1; seed <= 10; seed += 1) {
      const sim = new Simulator({ seed, peers });
      const listAll = (): boolean => sim.peers.every(({ listSize }) => listSize === peers);
      expect(sim.runUntil(listAll, { withinMs: 333 }), `seed ${seed}`).toBeDefined();
    }
  },
);

test("a seed through which many peers join does not hear of each one from all the others", () => {
  const peers = 400;
  const sim = new Simulator({ seed: 1, peers });
  const isOne = (): boolean => sim.peers.every(({ listSize }) => listSize === peers) && sim.agrees;
  expect(sim.runUntil(isOne, { withinMs: 5_000 })).toBeDefined();
  // Per newcomer: its hello, its request for the list, its own record, and one or two probes.
  expect(sim.peer(0).host.counters.messagesReceived).toBeLessThan(6 * peers);
});
