// Simulates the store incidents in docs/start/guarantees.md that involve no disk, such as crashes, deployments and
// pauses. Each incident starts from a settled store.

import { randomIndex } from "../../../src/base/core/random.js";
import type { SimPeer } from "../../../src/simulator/world/sim-peer.js";
import { SILENT_VOTE_MS } from "../../../src/voters/core/absences.js";
import { emptyUpdate, get, remove, set } from "./store-calls.js";
import type { StoreCluster, StoreProcess } from "./store-cluster.js";
import type { StoreLoad } from "./store-load.js";

export const HOUR_MS = 3_600_000;
/**
 * The longest time for which the simulation pauses all members at once. After a day without contact a member drops its
 * member list, which would briefly split the cluster.
 */
const LONGEST_PAUSE_MS = 18 * HOUR_MS;
export const OUTAGE_MS = 25_000;
/**
 * The longest time for which the simulation blocks a member's messages. That is long enough for its shards to be taken
 * over, but too short to count as a split.
 */
export const DEAF_MS = 1_450;
/**
 * The maximum time after which the simulation brings a failed holder back. The actual time is random, so the holder may
 * return before, during or after the takeover of its shards.
 */
export const TAKE_OVER_MS = 4_000;
/**
 * How long the simulation delays the answers to a resumed holder. The delay is longer than a read lease, but too short
 * for a member to be declared failed.
 */
const LATE_ANSWER_MS = 600;

/** Members that joined this long ago are declared failed as quickly as old members. */
const CALM_MS = 12_000;

export type Incident = (cluster: StoreCluster, load: StoreLoad) => Promise<void>;

/** Advances time by `byMs`. All members are paused for that time, so that hours cost few simulation steps. */
export async function age(cluster: StoreCluster, load: StoreLoad, byMs: number): Promise<void> {
  const { sim } = cluster;
  await load.drain();
  const awake = sim.running.filter(({ host }) => !host.isPaused);
  for (const peer of awake) sim.pause(peer);
  await cluster.run(Math.min(byMs, LONGEST_PAUSE_MS));
  for (const peer of awake) sim.resume(peer);
  await load.burst();
  // Give the holders time to sweep their expired tombstones.
  await cluster.run(6_000);
  if (byMs > LONGEST_PAUSE_MS) await age(cluster, load, byMs - LONGEST_PAUSE_MS);
}

/** Waits until the holders have forgotten the vanished hosts, which would otherwise add up with later losses. */
export async function outlastSilence(cluster: StoreCluster, load: StoreLoad): Promise<void> {
  const isRemembered = cluster.processes
    .values()
    .some(({ member }) => member.side.silent.length > 0);
  if (!isRemembered) return;
  await age(cluster, load, SILENT_VOTE_MS);
  await load.check();
}

/**
 * New members join, and the same number of old members leave. Often the bandwidth is limited, so that moving large
 * values takes seconds.
 */
export const deploy: Incident = async (cluster, load) => {
  const { sim, random } = cluster;
  const leavers = cluster.shuffled().slice(0, 1 + randomIndex(3, random));
  const newcomers = leavers.map(() => cluster.takeSpare());
  const narrowed = random() < 0.6 ? [...sim.running, ...newcomers] : [];
  for (const peer of narrowed) sim.narrow(peer, 400);
  for (const peer of newcomers) {
    cluster.start(peer);
    await load.burst();
    await cluster.run(cluster.drawMs(2_000));
  }
  await cluster.runWhile(() => !sim.agrees && "a new member has not joined");
  for (const peer of leavers) {
    await load.burst();
    sim.leave(peer);
    await cluster.run(cluster.drawMs(2_000));
  }
  await cluster.runWhile(() => leavers.some(({ isRunning }) => isRunning) && "a leave goes on");
  await load.check();
  for (const peer of narrowed) sim.narrow(peer, undefined);
};

/** Crashes two members in succession. The second crashes as soon as each shard has a backup again. */
export const crashInTurn: Incident = async (cluster, load) => {
  for (const peer of cluster.shuffled().slice(0, 2)) {
    await load.burst();
    await cluster.runWhile(() => cluster.whyUnderReplicated(), 50);
    if (cluster.random() < 0.7) cluster.sim.crash(peer);
    else cluster.sim.killHost(peer);
    await cluster.run(cluster.drawMs(8_000));
    cluster.start(peer);
  }
};

/**
 * A member keeps running with its near cache and its shards, but receives no messages. Its shards may be taken over
 * during that time.
 */
export const deafReader: Incident = async (cluster, load) => {
  const [reader, writer] = processesOf(cluster);
  await load.cacheAt(reader);
  cluster.sim.block(reader.peer);
  load.writeAndRead(writer, reader);
  await cluster.run(cluster.pick([200, 600, DEAF_MS]));
  cluster.sim.unblock(reader.peer);
};

/**
 * A member starts a second `update` of a key while the answer to its first `update` is delayed. Another member writes
 * the same key between the two updates.
 */
export const busyUpdater: Incident = async (cluster, load) => {
  const { sim, shape } = cluster;
  const [updater, writer] = processesOf(cluster);
  load.callHotKeys([[updater, emptyUpdate]]);
  // Run until the update's reads have been sent, but not yet answered.
  await cluster.run(shape.oneWayMs);
  sim.block(updater.peer);
  await cluster.run(shape.oneWayMs);
  load.callHotKeys([
    [writer, set],
    [updater, emptyUpdate],
  ]);
  await cluster.run(cluster.pick([200, DEAF_MS]));
  sim.unblock(updater.peer);
};

/**
 * A holder crashes while it is cut off from a member that has cached its keys. That member therefore learns of the
 * crash only from other members.
 */
export const unseenCrash: Incident = async (cluster, load) => {
  const { sim } = cluster;
  const [reader, writer, holder] = processesOf(cluster);
  if (holder === undefined) return await deafReader(cluster, load);
  await load.cacheAt(reader);
  sim.partition([reader.peer], [holder.peer]);
  sim.crash(holder.peer);
  load.writeAndRead(writer, reader);
  await load.drain();
  sim.heal();
  cluster.start(holder.peer);
};

/**
 * An incident in which a holder hands its shards over to other members while a reader has keys of those shards in its
 * near cache. The old holder keeps renewing the reader's lease during the move.
 */
export const moveUnderReader: Incident = async (cluster, load) => {
  const [reader, writer, holder = writer] = processesOf(cluster);
  await load.cacheAt(reader);
  cluster.watch(holder.peer.peer.cordon());
  for (let left = 6; left > 0; left -= 1) {
    await cluster.run(50);
    await load.cacheAt(reader);
  }
  load.writeAndRead(writer, reader);
  await load.drain();
  holder.peer.peer.uncordon();
  // Give the shards time to move back.
  await cluster.run(2_000);
};

export const pausedHolder: Incident = (cluster, load) => takeOver(cluster, load, "pause");

export const crashedHolder: Incident = (cluster, load) =>
  takeOver(cluster, load, cluster.pick(["crash", "killHost"] as const));

export const resetLinks: Incident = async (cluster, load) => {
  for (let count = 0; count < 4; count += 1) {
    await load.burst();
    cluster.sim.resetConnections(cluster.shuffled()[0]);
    await cluster.run(cluster.drawMs(1_000));
  }
};

export const pause: Incident = async (cluster, load) => {
  const [peer, ...others] = cluster.shuffled();
  // The older of two holders cannot tell a pause from a split.
  load.excuses = { timingOut: others.length === 1 ? [peer, ...others] : [peer] };
  await load.burst();
  cluster.sim.pause(peer);
  await cluster.run(cluster.random() * OUTAGE_MS);
  await load.burst();
  cluster.sim.resume(peer);
  await load.burst();
};

/**
 * An incident in which a holder is paused while a deployment replaces all other holders. When the paused holder
 * resumes, the only running member that it knows is a client with `hold: false`.
 */
export const pauseThroughDeploy: Incident = async (cluster, load) => {
  const { sim, processes } = cluster;
  const [sleeper, ...leavers] = processesOf(cluster);
  // One of two holders cannot tell a pause from a split.
  if (leavers.length === 1) return await pause(cluster, load);
  const client = cluster.startClient();
  await cluster.finish(client.store.ready());
  await cluster.runWhile(() => cluster.whyUnderReplicated(), 50);
  sim.pause(sleeper.peer);
  // Exclude the paused holder, so that the deployment waits only for the running holders.
  processes.delete(sleeper.peer);
  await cluster.runWhile(() => cluster.whyUnderReplicated());
  for (const _ of leavers) cluster.start(cluster.takeSpare(), [client.peer]);
  await cluster.runWhile(() => cluster.whyUnderReplicated());
  for (const { peer } of leavers) await dismiss(cluster, peer);
  load.callHotKeys([[client, set]]);
  await load.drain();
  // Cut the resumed holder off from the running members for a moment. It then notices that the old holders are gone
  // before it learns of the new holders.
  sim.partition([sleeper.peer], [client.peer, ...processes.keys()]);
  sim.resume(sleeper.peer);
  processes.set(sleeper.peer, sleeper);
  load.callHotKeys([[sleeper, get]]);
  await cluster.run(LATE_ANSWER_MS);
  sim.heal();
  await load.drain();
  await dismiss(cluster, client.peer);
};

/**
 * A split with at least two holders on each side, so that each side could replicate writes. It heals while the first
 * attempts of some writes still wait in the network.
 */
export const shortSplit: Incident = async (cluster, load) => {
  const { sim, processes } = cluster;
  const added = Array.from({ length: 4 - processes.size }, () => cluster.takeSpare());
  for (const peer of added) cluster.start(peer);
  await load.check();
  // Both copies of a shard stay together, so that no fencing stops its old holder.
  const copies = processesOf(cluster)[0].member.directory.copiesOf(0);
  const far = sim.running.filter(({ address }) => copies.has(address));
  const near = sim.running.filter((peer) => !far.includes(peer));
  const caller = processes.get(cluster.pick(near)) as StoreProcess;
  await cluster.run(CALM_MS + cluster.random() * 1_000);
  load.excuses = { timingOut: sim.running };
  sim.partition(near, far);
  load.callHotKeys([
    [caller, set],
    [caller, remove],
  ]);
  await load.drain(10);
  sim.heal();
  await load.check();
  for (const peer of added) await dismiss(cluster, peer);
};

/**
 * An incident in which two or three new members start and then crash, three times in a row. In each round they crash at
 * about the same moment, 1 to 60 s after they started.
 */
export const crashLoop: Incident = async (cluster, load) => {
  await age(cluster, load, 5_000 + cluster.drawMs(HOUR_MS));
  const newcomers = Array.from({ length: cluster.pick([2, 3]) }, () => cluster.takeSpare());
  for (let round = 0; round < 3; round += 1) {
    for (const peer of newcomers) cluster.start(peer);
    await load.burst();
    await cluster.run(1_000 + cluster.random() * cluster.drawMs(59_000));
    await load.burst();
    for (const peer of newcomers) {
      cluster.sim.crash(peer);
      await cluster.run(cluster.drawMs(500));
    }
  }
};

/**
 * Makes a holder fail while all members, including one with `hold: false`, cache and write the same few keys. The
 * holder returns later, when its shards may or may not have been taken over.
 */
async function takeOver(
  cluster: StoreCluster,
  load: StoreLoad,
  fault: "pause" | "crash" | "killHost",
): Promise<void> {
  const { sim } = cluster;
  const [holder] = cluster.shuffled();
  const client = cluster.startClient();
  await cluster.finish(client.store.ready());
  await cluster.runWhile(() => cluster.whyUnderReplicated(), 50);
  for (let count = 0; count < 3; count += 1) {
    load.contend([get]);
    await load.drain(10);
  }
  await load.burst();
  sim[fault](holder);
  await cluster.run(cluster.random() * TAKE_OVER_MS);
  if (fault === "pause") sim.resume(holder);
  else cluster.start(holder);
  // Make calls immediately, while the returning holder does not yet know whether it was replaced.
  load.contend();
  await load.burst();
  await load.drain();
  await dismiss(cluster, client.peer);
}

/** Makes a member leave, and runs until its process has ended. */
export async function dismiss(cluster: StoreCluster, peer: SimPeer): Promise<void> {
  if (peer.isRunning) cluster.sim.leave(peer);
  await cluster.runWhile(() => peer.isRunning && "a leave goes on");
}

export function processesOf(
  cluster: StoreCluster,
): [StoreProcess, StoreProcess, ...StoreProcess[]] {
  const processes = cluster.shuffled().map((peer) => cluster.processes.get(peer));
  return processes as [StoreProcess, StoreProcess];
}
