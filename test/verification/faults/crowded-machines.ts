// A scenario in which the peers are spread unevenly over three machines. Once the machine with the most peers is
// overloaded, traffic from the healthy members on the other two machines can keep it overloaded.

import type { FaultKindSpec } from "./fault.js";

/**
 * The CPU slowdown factor times the number of peers. This product is the same for all cluster sizes, so larger clusters
 * are slowed down less. At the ping period of random simulations, it keeps the most crowded machine's CPU 25 % busy.
 */
const TOTAL_SLOWNESS = 360;
/** The maximum CPU slowdown factor. Above it, a few dials alone would take as long as a probe's timeout. */
const MOST_SLOWNESS = 15;

/**
 * Returns the machine on which the peer with this index runs. Half of the peers are on machine 0, a tenth on machine 2,
 * and the rest on machine 1.
 */
export function machineOf(index: number): number {
  if (index % 2 === 0) return 0;
  return index % 10 === 9 ? 2 : 1;
}

/**
 * The CPU slowdown factor for a cluster of this size. Slow CPUs simulate the load of more members per machine, while
 * keeping the run short.
 */
export function crowdedSlowness(peers: number): number {
  return Math.max(1, Math.min(MOST_SLOWNESS, TOTAL_SLOWNESS / peers));
}

/** A fault that pauses all peers on machine 0, which hosts the most peers. */
export const stalledMachine: FaultKindSpec = {
  weight: 1,
  fire({ sim }, { durationMs }) {
    const peers = sim.running.filter(({ index }) => machineOf(index) === 0);
    for (const peer of peers) {
      sim.pause(peer);
      sim.after(durationMs, () => sim.resume(peer));
    }
    return peers.length > 0;
  },
};
