// Two scenarios for the store simulation that concern shard moves. One injects a fault in the middle of a planned move.
// The other checks that the shard copies end up evenly spread.

import { randomIndex } from "../../../src/base/core/random.js";
import { EARLY_START_MS } from "../../../src/store/core/holder/shard-opening.js";
import { PROBATION_MS } from "../../../src/store/core/placement/sites.js";
import type { StoreCluster } from "./store-cluster.js";
import { age, dismiss, type Incident } from "./store-incidents.js";

/**
 * The approximate number of steps in the move of one shard. A step is a change in the registry: to the shard's claims,
 * to its copies, or to the member chosen as its next holder.
 */
const STEPS = 16;
const LONGEST_STEP_MS = 1_500;
const OUTAGE_MS = 8_000;

/**
 * Injects a fault in the middle of planned shard moves. One member joins, and usually another member is cordoned or
 * leaves. At a random point in the resulting moves, a random member crashes, loses its host, is paused or is cut off.
 */
export const faultInMove: Incident = async (cluster, load) => {
  const { sim, random } = cluster;
  // A leave and a restart may close a younger store: see "Rare cases of recovery" in src/store/README.md.
  if (cluster.shape.hasDisk && sim.nowMs < 2 * EARLY_START_MS) await cluster.run(EARLY_START_MS);
  const [giver] = cluster.shuffled();
  cluster.start(cluster.takeSpare());
  await cluster.runWhile(() => !sim.agrees && "a new member has not joined", 5);
  const fault = cluster.pick(["crash", "killHost", "pause", "cut"] as const);
  const [victim, ...others] = cluster.shuffled();
  load.excuses = { timingOut: [victim] };
  // In 70 % of the cases, an existing member also leaves or is cordoned. Otherwise only the shards that the new member
  // takes over are moved.
  if (random() < 0.7) {
    await cluster.runWhile(() => cluster.whyUnderReplicated());
    await load.burst();
    if (random() < 0.5) sim.leave(giver);
    else cluster.watch(giver.peer.cordon("it goes", { untilRestart: true }));
  } else await load.burst();
  for (let left = randomIndex(STEPS, random); left > 0; left -= 1) await nextStep(cluster);
  if (!victim.isRunning) return;

  if (fault === "cut") sim.partition([victim], others);
  else sim[fault](victim);
  await load.burst();
  await cluster.run(cluster.drawMs(OUTAGE_MS));
  if (fault === "cut") sim.heal();
  else if (fault === "pause") sim.resume(victim);
  else if (victim !== giver) cluster.start(victim);
  await cluster.runWhile(() => cluster.whyUnderReplicated());
  await dismiss(cluster, giver);
};

/**
 * Checks that the members' numbers of shard copies differ by at most one, once every holder has run for `PROBATION_MS`
 * and so has stopped counting as new. A member that is full may have fewer copies.
 */
export const balance: Incident = async (cluster, load) => {
  if (imbalance(cluster) === undefined) return;
  await age(cluster, load, PROBATION_MS);
  await load.drain();
  await cluster.runWhile(() => imbalance(cluster), 1_000);
};

function imbalance({ processes }: StoreCluster): string | undefined {
  const members = Array.from(processes.values(), ({ peer, member }) => {
    const { room } = member.directory.noticeOf(peer.address);
    const count = [...member.core.copies.all.values()].filter(({ listed }) => listed).length;
    return { count, hasRoom: count < room.inMaxBytes };
  });
  const most = Math.max(...members.map(({ count }) => count));
  const isEven = members.every(({ count, hasRoom }) => count >= most - 1 || !hasRoom);
  return isEven
    ? undefined
    : `the members have ${members.map(({ count }) => count).join(", ")} copies`;
}

/**
 * Runs the simulation until a shard move makes progress, or until a time limit. Progress means that a member changes
 * its claim on a shard, its copy of a shard, or its choice of the shard's next holder.
 */
async function nextStep(cluster: StoreCluster): Promise<void> {
  const { sim } = cluster;
  const before = ownEntries(cluster);
  for (
    let stepMs = 0.5;
    stepMs < LONGEST_STEP_MS / 4 && ownEntries(cluster) === before;
    stepMs *= 1.3
  )
    await sim.runForAsync(stepMs);
}

function ownEntries({ processes, shape }: StoreCluster): string {
  const entries = Array.from(processes.values(), ({ peer: { address }, member: { directory } }) =>
    Array.from({ length: shape.shards }, (_, shard) => [
      directory.claimOf(shard, address)?.state,
      directory.copiesOf(shard).get(address),
      directory.noticeOf(address).successors.get(shard),
    ]),
  );
  return JSON.stringify(entries);
}
