// Tests clusters of many legacy peers and a few of this library's peers, in virtual time.

import { expect, test } from "vitest";
import { Simulator } from "../../../src/simulator/world/simulator.js";

const PING_PERIOD_MS = 1_000;

test.each(["crash", "killHost"] as const)(
  "all non-legacy peers remove a failed legacy peer (%s) within three ping periods of the first detection",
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
    // The peer that detects the failure notifies the other peers. Each of them first waits for its pending exchange, so
    // allow three ping periods. Without the notification, each peer would need up to twelve periods, because it
    // contacts the members round-robin.
    expect(sim.runUntil(() => listing() === 0, { withinMs: 3 * PING_PERIOD_MS })).toBeDefined();
  },
);
