// Simulates the incidents in docs/start/guarantees.md that a store with journals must survive, such as crashes of all
// members, power cuts and full disks.

import { randomIndex } from "../../../src/base/core/random.js";
import type { SimPeer } from "../../../src/simulator/world/sim-peer.js";
import type { StoreCluster, StoreProcess } from "./store-cluster.js";
import { age, HOUR_MS, type Incident } from "./store-incidents.js";
import type { StoreLoad } from "./store-load.js";

const RETURN_WITHIN_MS = 8_000;
const UNSYNCED_MS = 2_000;
const FILLER_BYTES = 500_000;

export const crashSome: Incident = async (cluster, load) => {
  await perhapsMoveShards(cluster, load);
  const peers = cluster
    .shuffled()
    .slice(0, 2 + randomIndex(cluster.processes.size, cluster.random));
  await crash(cluster, load, peers);
  await bringBack(cluster, load, peers);
};

/**
 * Crashes all members, and destroys one member's disk. The members all crash at the same moment, because a member that
 * outlived the others would have its last writes only in its own journal, which might be the one destroyed.
 */
export const loseDisk: Incident = async (cluster, load) => {
  const peers = cluster.shuffled();
  await load.burst();
  for (const peer of peers) cluster.sim.crash(peer);
  await bringBack(cluster, load, peers, cluster.pick(peers));
  // The members cannot know that the lost journal had no later writes, so the operator tells them.
  await cluster.acceptIfClosed();
  // A power cut must not undo that decision.
  await cluster.run(2 * UNSYNCED_MS);
};

export const cutPower: Incident = async (cluster, load) => {
  for (const peer of cluster.sim.running) cluster.sim.slowDisk(peer, 2 + cluster.drawMs(300));
  await load.burst();
  await cluster.run(cluster.random() * 2 * UNSYNCED_MS);
  const hasNewcomer = await perhapsMoveShards(cluster, load);
  await load.burst();
  await blackOut(cluster, load, hasNewcomer);
};

export const stopAll: Incident = async (cluster, load) => {
  const peers = cluster.shuffled();
  if (cluster.shape.minMembers > 1) load.excuses = { timingOut: peers };
  await load.burst();
  for (const peer of peers) {
    cluster.sim.leave(peer);
    await cluster.run(cluster.drawMs(1_000));
  }
  await cluster.runWhile(() => cluster.processes.size > 0 && "a leave goes on");
  await bringBack(cluster, load, peers);
};

/** Overwrites one key until a journal starts a new segment, and then crashes all members during the compaction. */
export const crashInCompaction: Incident = async (cluster, load) => {
  const peers = cluster.shuffled();
  const { store } = cluster.processes.get(peers[0]) as StoreProcess;
  const fileNames = (): string => peers.flatMap(({ files }) => [...files.files.keys()]).join();
  const before = fileNames();
  const overwrite = async (): Promise<void> => {
    while (fileNames() === before)
      await store.set("filler", new Uint8Array(FILLER_BYTES), { ttlMs: 1_000 });
  };
  // The last write is expected to fail because of the crash.
  overwrite().catch(() => {});
  await load.burst();
  await cluster.runWhile(() => fileNames() === before && "no compaction has begun", 2);
  await cluster.run(cluster.drawMs(10));
  if (cluster.random() < 0.5) return await blackOut(cluster, load);
  for (const peer of peers) cluster.sim.crash(peer);
  await bringBack(cluster, load, peers);
};

/**
 * Makes some members' disks full for a while, during which no store call may fail. After those members have rewritten
 * their journals, crashes some members to check that the keys survive.
 */
export const fillDisks: Incident = async (cluster, load) => {
  const peers = cluster
    .shuffled()
    .slice(0, 1 + randomIndex(cluster.processes.size, cluster.random));
  for (const peer of peers) cluster.sim.fillDisk(peer);
  await load.burst();
  await cluster.run(cluster.drawMs(8_000));
  for (const peer of peers) cluster.sim.fillDisk(peer, false);
  const isStale = ({ peer }: SimPeer): boolean => peer.storeStats()[0]?.own?.journal === "stale";
  await cluster.runWhile(() => peers.some(isStale) && "a journal is stale");
  await crashSome(cluster, load);
};

/**
 * Slows all disks, and then crashes some members. Journals are still written on a slow disk, so the keys must survive
 * the crash.
 */
export const slowDisks: Incident = async (cluster, load) => {
  const { sim, random } = cluster;
  for (const peer of sim.running) sim.slowDisk(peer, random() * 6_000);
  await load.burst();
  await cluster.run(random() * 5_000);
  await crashSome(cluster, load);
  await load.check();
  for (const peer of sim.running) sim.slowDisk(peer, 2);
  // Wait for slow syncs that may still be in progress, because the next incident may be a power cut.
  await cluster.run(8_000);
};

export const returnAfterDays: Incident = async (cluster, load) => {
  const [peer] = cluster.shuffled();
  await crash(cluster, load, [peer]);
  for (let half = 0; half < 2; half += 1) {
    await load.burst();
    await age(cluster, load, 36 * HOUR_MS);
  }
  await bringBack(cluster, load, [peer]);
};

async function perhapsMoveShards(cluster: StoreCluster, load: StoreLoad): Promise<boolean> {
  if (cluster.random() < 0.7) return false;
  cluster.start(cluster.takeSpare());
  await load.burst();
  await cluster.run(cluster.random() * UNSYNCED_MS);
  return true;
}

async function crash(cluster: StoreCluster, load: StoreLoad, peers: SimPeer[]): Promise<void> {
  await load.burst();
  for (const peer of peers) {
    cluster.sim.crash(peer);
    await cluster.run(cluster.drawMs(1_000 / peers.length));
  }
}

async function blackOut(
  cluster: StoreCluster,
  load: StoreLoad,
  hasNewcomer = false,
): Promise<void> {
  const peers = cluster.shuffled();
  const cutAtMs = cluster.sim.nowMs;
  for (const peer of peers) cluster.sim.cutPower(peer);
  await load.drain();
  load.onPowerCut(cutAtMs - UNSYNCED_MS);
  // If a member joined just before the power cut, the other members may have forgotten that member. Its shard copies
  // are then merged with the other members' copies as if a split had healed. So accept the stale results that are
  // allowed after a split.
  if (hasNewcomer) load.excuses = { isSplit: true };
  await bringBack(cluster, load, peers);
  // The newcomer's journal may not have reached its disk.
  if (hasNewcomer) await cluster.acceptIfClosed();
}

/** Restarts the members in random order. Some return at new addresses, and some crash again during the recovery. */
async function bringBack(
  cluster: StoreCluster,
  load: StoreLoad,
  peers: SimPeer[],
  diskless?: SimPeer,
): Promise<void> {
  const { sim, random } = cluster;
  const withinMs = cluster.pick([100, 2_000, RETURN_WITHIN_MS]);
  const seeds = [...sim.running];
  for (const former of peers) {
    const peer = random() < 0.5 ? former : cluster.takeSpare();
    const movedDisk = peer === former ? undefined : former;
    const afterMs = random() * withinMs;
    seeds.push(peer);
    sim.after(afterMs, () => cluster.start(peer, seeds, former === diskless ? "lost" : movedDisk));
    if (random() < 0.25)
      sim.after(afterMs + random() * (withinMs - afterMs), () => cluster.start(peer, seeds));
  }
  await load.burst();
  await cluster.run(withinMs);
  await load.burst();
}
