// Simulated incidents for a store during a deploy in which all new replicas run alongside all old replicas, until the
// platform stops either the old or the new replicas.

import type { SimPeer } from "../../../src/simulator/world/sim-peer.js";
import { PROBATION_MS } from "../../../src/store/core/placement/sites.js";
import type { StoreCluster, StoreProcess } from "./store-cluster.js";
import { age, type Incident, outlastSilence } from "./store-incidents.js";
import type { StoreLoad } from "./store-load.js";

/**
 * The minimum time between two simulated deploys. It must exceed ten seconds, because the store treats replicas that
 * start within ten seconds of the oldest replica as part of the same software release.
 */
const RELEASE_GAP_MS = 11_000;
const LONGEST_START_GAP_MS = 15_000;

/** The old replicas are killed together, as soon as the new ones are ready. A second deploy may follow. */
export const killOldReplicas: Incident = async (cluster, load) => {
  for (let left = cluster.pick([1, 2]); left > 0; left -= 1) {
    await age(cluster, load, RELEASE_GAP_MS);
    await cluster.runWhile(() => cluster.whyUnderReplicated());
    const old = cluster.shuffled();
    await doubleReplicas(cluster, load);
    await killTogether(cluster, load, old);
    await load.check();
    await outlastSilence(cluster, load);
  }
};

/**
 * Simulates a deploy in which one new replica restarts up to three times. The new replicas are therefore sometimes as
 * many as the old replicas, and sometimes one fewer.
 *
 * Afterwards, either the old replicas are killed, or all replicas keep running for `PROBATION_MS`. After that time the
 * store may place both copies of a shard on new replicas. In both cases the shard moves must finish.
 */
export const restlessOverlap: Incident = async (cluster, load) => {
  const { sim, random } = cluster;
  await age(cluster, load, PROBATION_MS);
  await cluster.runWhile(() => cluster.whyUnderReplicated());
  const old = cluster.shuffled();
  const restless = cluster.pick(await doubleReplicas(cluster, load));
  for (let left = cluster.pick([0, 1, 3]); left > 0; left -= 1) {
    await load.burst();
    sim.crash(restless);
    await cluster.run(cluster.drawMs(3_000));
    cluster.start(restless);
    await cluster.finish(processOf(cluster, restless).store.ready());
  }
  if (random() < 0.5) return await killTogether(cluster, load, old);

  await age(cluster, load, PROBATION_MS);
  await load.check();
  for (const peer of old) sim.leave(peer);
  await cluster.runWhile(() => old.some(({ isRunning }) => isRunning) && "a leave goes on");
};

/** Starts one new replica for each running replica. Returns the new replicas as soon as all of them are ready. */
async function doubleReplicas(cluster: StoreCluster, load: StoreLoad): Promise<SimPeer[]> {
  const newcomers = cluster.shuffled().map(() => cluster.takeSpare());
  const gapMs = cluster.pick([0, cluster.drawMs(LONGEST_START_GAP_MS)]);
  const readiness: Promise<void>[] = [];
  await load.burst();
  for (const peer of newcomers) {
    if (gapMs > 0) await cluster.run(gapMs);
    cluster.start(peer);
    readiness.push(processOf(cluster, peer).store.ready());
  }
  await cluster.finish(Promise.all(readiness));
  return newcomers;
}

async function killTogether(
  cluster: StoreCluster,
  load: StoreLoad,
  peers: SimPeer[],
): Promise<void> {
  const kill = cluster.pick(["crash", "killHost"] as const);
  await load.burst();
  for (const peer of peers) cluster.sim[kill](peer);
  await load.burst();
}

function processOf({ processes }: StoreCluster, peer: SimPeer): StoreProcess {
  return processes.get(peer) as StoreProcess;
}
