// Clusters of many legacy peers and a few of ours, in virtual time.

import { expect, test } from "vitest";
import { Simulator } from "../../../src/simulator/world/simulator.js";

const PING_PERIOD_MS = 1_000;

test.each(["crash", "killHost"] as const)(
  "when one of our peers detects a legacy peer's %s, our other peers remove it within three ping periods",
  (fault) => {
    const sim = new Simulator({
      seed: 7,
      peers: 5,
      originals: 12,
      options: { pingPeriodMs: PING_PERIOD_MS, exchangeTimeoutMs: 500, pingTimeoutMs: 200 },
    });
    sim.runFor(40_000);
    expect(sim.agrees).toBe(true);
    const dead = sim.originals[4] ?? expect.fail("there is no such legacy peer");
    const listing = () => sim.peers.filter((peer) => peer.peer.members().has(dead.address)).length;
    expect(listing()).toBe(sim.peers.length);

    sim[fault](dead);
    const firstMs = sim.runUntil(() => listing() < sim.peers.length, { withinMs: 15_000 });
    expect(firstMs).toBeDefined();
    // Round-robin exchanges alone would take up to twelve periods. Three are allowed, because a peer first waits for
    // its pending exchange.
    expect(sim.runUntil(() => listing() === 0, { withinMs: 3 * PING_PERIOD_MS })).toBeDefined();
  },
);
