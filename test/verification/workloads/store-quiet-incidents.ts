// Incidents on a quiet site. All read leases have expired, and a fault strikes while the next calls renew them.

import { LEASE_WAIT_MS } from "../../../src/store/core/cache/leases.js";
import { get, read, set } from "./store-calls.js";
import type { StoreCluster, StoreProcess } from "./store-cluster.js";
import { DEAF_MS, dismiss, type Incident, processesOf, TAKE_OVER_MS } from "./store-incidents.js";
import type { StoreLoad } from "./store-load.js";

/** A holder is paused, and may have been replaced when it handles the pending lease requests and grants. */
export const quietThenPause: Incident = async (cluster, load) => {
  const [holder, writer] = processesOf(cluster);
  const reader = await startQuietReader(cluster, load, writer);
  cluster.sim.pause(holder.peer);
  load.writeAndRead(writer, reader);
  await cluster.run(cluster.random() * TAKE_OVER_MS);
  cluster.sim.resume(holder.peer);
  await readAndLeave(cluster, load, reader);
};

/** A new holder replaces an old holder. Sometimes the reader receives no messages meanwhile. */
export const quietThenDeploy: Incident = async (cluster, load) => {
  const { sim } = cluster;
  const [leaver, writer] = processesOf(cluster);
  cluster.start(cluster.takeSpare());
  const reader = await startQuietReader(cluster, load, writer);
  sim.leave(leaver.peer);
  sim.block(reader.peer);
  load.writeAndRead(writer, reader);
  await cluster.run(cluster.drawMs(DEAF_MS));
  sim.unblock(reader.peer);
  await readAndLeave(cluster, load, reader);
  await cluster.runWhile(() => leaver.peer.isRunning && "a leave goes on");
};

/**
 * Starts a member with `hold: false`, fills its near cache, and lets all leases expire. Then every member makes calls.
 * Resolves at a random moment during the renewals, or just after them.
 */
async function startQuietReader(
  cluster: StoreCluster,
  load: StoreLoad,
  writer: StoreProcess,
): Promise<StoreProcess> {
  const reader = cluster.startClient();
  await cluster.finish(reader.store.ready());
  await cluster.runWhile(() => cluster.whyUnderReplicated(), 50);
  await load.cacheAt(reader);
  await cluster.run(LEASE_WAIT_MS + cluster.drawMs(2_000));
  // These writes do not wait for the reader, which keeps the old values until its next lease.
  if (cluster.random() < 0.4) load.callHotKeys([[writer, set]]);
  await load.drain(LEASE_WAIT_MS);
  load.contend([read]);
  await cluster.run(cluster.random() * 6 * (cluster.shape.oneWayMs + 1));
  load.callHotKeys([[reader, get]]);
  return reader;
}

async function readAndLeave(
  cluster: StoreCluster,
  load: StoreLoad,
  reader: StoreProcess,
): Promise<void> {
  load.contend([get]);
  await load.cacheAt(reader);
  await dismiss(cluster, reader.peer);
}
