// Simulates operator actions (an operator run) on a cluster with maps and a journaled store: stops, restores from
// backups, full disks and wrong clocks. Two guarantees are checked:
//
// - While the cluster keeps running, every key keeps its latest value, regardless of what a joining member has on its
//   disk.
// - After an outage of the whole cluster, any lost or outdated store key must be reported.

import { randomIndex } from "../../../src/base/core/random.js";
import { thrownStack } from "../../../src/base/core/thrown.js";
import { forkRandom } from "../../../src/simulator/world/random.js";
import type { SimPeer } from "../../../src/simulator/world/sim-peer.js";
import { Operator } from "./operator.js";
import { GuaranteeViolation, StoreCluster } from "./store-cluster.js";
import type { StoreRunResult } from "./store-run.js";

const TASK_COUNT = 4;
/** A running member notices that a file is missing from its data directory, and rewrites the file, within this time. */
const REPAIR_MS = 10_000;
const TASKS = { restartOne, scaleDown, scaleUp, cleanUp, rebootAll, stopInTurn };

/**
 * Simulates a random series of operator actions on a cluster with a store and maps, and returns the first violated
 * guarantee, if any. The seed alone determines the simulation.
 */
export async function playOperatorRun(seed: number): Promise<StoreRunResult> {
  const random = forkRandom(seed, "operator's shape");
  const cluster = new StoreCluster(seed, {
    members: 2 + randomIndex(3, random),
    minMembers: 1,
    shards: 2 + randomIndex(5, random),
    hasDisk: true,
    oneWayMs: 0.5 + randomIndex(5, random),
    valueBytes: 0,
    maxBytes: undefined,
  });
  const { sim, story } = cluster;
  try {
    await play(new Operator(cluster));
    return { violation: undefined, story, traceHash: sim.traceHash };
  } catch (error) {
    const message = error instanceof GuaranteeViolation ? error.message : thrownStack(error);
    cluster.tell(`BROKEN: store: ${message}`);
    const violation = { invariant: "store", atMs: sim.nowMs, message } as const;
    return { violation, story, traceHash: sim.traceHash };
  }
}

async function play(operator: Operator): Promise<void> {
  const { cluster, keys } = operator;
  cluster.tell(`an operator's run: ${JSON.stringify(cluster.shape)}`);
  for (let count = 0; count < cluster.shape.members; count += 1) cluster.start(cluster.takeSpare());
  await operator.settle();
  await operator.write(1);
  for (let count = 0; count < TASK_COUNT; count += 1) {
    const [name, task] = cluster.pick(Object.entries(TASKS));
    cluster.tell(`task: ${name}`);
    await task(operator);
    await operator.settle();
    await keys.expectExact();
    await operator.maps.expectExact();
    await operator.write();
  }
}

async function restartOne(operator: Operator): Promise<void> {
  await scaleDown(operator);
  await scaleUp(operator);
}

async function scaleDown(operator: Operator): Promise<void> {
  const [peer, other] = operator.cluster.shuffled();
  if (other === undefined) return;
  await operator.stop([peer]);
  operator.retired.push(peer);
  await operator.settle();
  await operator.write();
  await operator.wait();
}

async function scaleUp(operator: Operator): Promise<void> {
  const { cluster, retired } = operator;
  const peer = retired.shift();
  if (peer === undefined) return cluster.start(cluster.takeSpare());
  if (cluster.random() < 0.6) operator.changeDirectory(peer, cluster.shuffled()[0]);
  operator.perhapsSetClockWrong(peer);
  const damaged = operator.maps.perhapsDamageFile(peer);
  cluster.start(peer);
  await cluster.run(3_000);
  if (damaged !== undefined) operator.maps.expectKeptAside(peer, damaged);
}

/** Deletes files from the data directories of running members, and then reboots all members. */
async function cleanUp(operator: Operator): Promise<void> {
  for (const peer of operator.cluster.shuffled()) operator.removeFile(peer);
  await operator.cluster.run(REPAIR_MS);
  await rebootAll(operator);
}

/**
 * Stops all members together and restarts them. Each key is on two disks while they are stopped, so the simulation may
 * also tamper with one member's data directory or clock.
 */
async function rebootAll(operator: Operator): Promise<void> {
  const { cluster } = operator;
  const peers = cluster.shuffled();
  const [odd, second, third] = peers;
  await operator.stop(peers);
  await operator.wait();
  if (second !== undefined && cluster.random() < 0.5) operator.changeDirectory(odd, second);
  else if (third !== undefined) operator.perhapsSetClockWrong(odd);
  for (const peer of peers) cluster.start(peer, peers);
  await cluster.run(3_000);
}

/**
 * Stops the members one by one, and then starts them one by one, with short or long waits. The store is used in
 * between.
 */
async function stopInTurn(operator: Operator): Promise<void> {
  const { cluster, keys } = operator;
  const [first, ...others] = cluster.shuffled();
  const hasFilledDisk = await stopEach(operator, cluster.shuffled());
  const changed = others.filter(() => cluster.random() < 0.2);
  const changes = changed.map((peer) => operator.changeDirectory(peer, first));
  // A member whose whole directory was restored from a backup cannot detect that it is outdated, so no loss report is
  // expected.
  const isRestored = changes.includes("restore") || changes.includes("copy a backup over");
  const writesEarly = cluster.random() < 0.3;
  const reportsBefore = cluster.lossReports;
  let servedAtMs: number | undefined;
  for (const peer of [first, ...others]) {
    cluster.start(peer);
    if (peer !== others.at(-1) && cluster.random() < 0.4) continue;
    await operator.settle();
    if (!isRestored) await keys.expectExactOrReported(reportsBefore);
    servedAtMs ??= cluster.sim.nowMs;
    await keys.expectLateWrites(servedAtMs);
    if (writesEarly) await operator.write();
    await operator.wait();
  }
  if (!hasFilledDisk && changes.length === 0 && !writesEarly) return;
  // Keys may legitimately have been lost, so rewrite all of them, as an application would.
  await operator.settle();
  await operator.maps.expectAgreement();
  await operator.write(1);
}

/** Stops the members one by one, some with a full disk. Returns true if any disk was full. */
async function stopEach(operator: Operator, peers: readonly SimPeer[]): Promise<boolean> {
  const { cluster } = operator;
  const full = peers.filter(() => cluster.random() < 0.2);
  for (const peer of full) cluster.tell(`the disk of ${peer.name} is full`);
  for (const peer of full) cluster.sim.fillDisk(peer);
  for (const peer of peers) {
    await operator.write();
    await operator.stop([peer]);
    await operator.wait();
  }
  for (const peer of full) cluster.sim.fillDisk(peer, false);
  return full.length > 0;
}
