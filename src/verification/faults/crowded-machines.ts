// Peers that share three machines unevenly. The healthy members of the emptier ones can keep the fullest overloaded.

import type { FaultKindSpec } from "./fault.js";

/** At a random run's ping period, a peer's slowness times the number of peers takes a quarter of the fullest CPU. */
const TOTAL_SLOWNESS = 360;
/** Beyond this, a few dials alone would take a probe's timeout. */
const MOST_SLOWNESS = 15;

/** Half of the peers are on machine 0, and a tenth on machine 2. */
export function machineOf(index: number): number {
  if (index % 2 === 0) return 0;
  return index % 10 === 9 ? 2 : 1;
}

/** Slow CPUs stand for more members on each machine, and keep a run short. */
export function crowdedSlowness(peers: number): number {
  return Math.max(1, Math.min(MOST_SLOWNESS, TOTAL_SLOWNESS / peers));
}

/** The fullest machine stands still. */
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
