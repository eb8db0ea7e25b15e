// Simulates one cluster in a process of its own, so that the peak memory is that cluster's.

import { Simulator } from "gossip/simulator";
import { serve } from "../../test/support/child.js";

serve({
  simulate(peers: number, virtualMs: number) {
    const startMs = performance.now();
    const sim = new Simulator({ seed: 1, peers, start: "converged" });
    sim.runFor(virtualMs);
    const { user, system } = process.cpuUsage();
    return {
      wallS: (performance.now() - startMs) / 1_000,
      cpuS: (user + system) / 1e6,
      peakMiB: process.resourceUsage().maxRSS / 1_024,
      messages: sim.peers.reduce((sum, { host }) => sum + host.counters.messagesSent, 0),
    };
  },
});
