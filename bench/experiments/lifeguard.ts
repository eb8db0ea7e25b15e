// The parameters and helpers that the two experiments of the Lifeguard paper share.

import type { SimPeer } from "../../src/simulator/world/sim-peer.js";
import type { Budget } from "./budget.js";
import { Cluster } from "./cluster.js";

/** The cluster size. */
export const MEMBERS = 128;
/** The numbers of members that are blocked at the same time (C in the paper). */
export const CONCURRENT = [1, 4, 8, 12, 16, 20, 24, 28, 32] as const;
/** The durations for which members are blocked (D in the paper). */
export const ANOMALOUS_MS = [128, 512, 2_048, 8_192, 16_384, 32_768] as const;
/** How many times each combination of parameters is simulated. */
export const REPETITIONS = 10;

/** Creates a converged cluster, and picks `concurrent` members at random to be blocked later. */
export function troubledCluster(
  seed: number,
  members: number,
  concurrent: number,
): { readonly cluster: Cluster; readonly anomalous: readonly SimPeer[] } {
  const cluster = new Cluster({ seed, peers: members, start: "converged" });
  const anomalous = cluster.draw(concurrent, "anomalous");
  for (const peer of anomalous) cluster.anomalous.add(peer);
  return { cluster, anomalous };
}

/** Blocks the peers together for `durationMs`. Their timers still run, but each send and each receive waits. */
export function blockFor(
  cluster: Cluster,
  peers: readonly SimPeer[],
  durationMs: number,
  budget: Budget,
): void {
  for (const peer of peers) cluster.sim.block(peer);
  cluster.pass(durationMs, budget);
  for (const peer of peers) cluster.sim.unblock(peer);
}

/** Derives the random seed of one simulation from the experiment's seed and the number of the simulation. */
export function runSeed(seed: number, number: number): number {
  return (Math.imul(seed, 0x9e37_79b1) + number) >>> 0;
}
