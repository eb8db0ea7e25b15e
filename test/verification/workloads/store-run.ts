// A store run: a small, separate simulation in which one store under load is subjected to a few incidents. The
// incidents happen one at a time, so that during each incident the checks tolerate only the anomalies that
// docs/start/guarantees.md allows for it.

import { randomIndex } from "../../../src/base/core/random.js";
import { thrownStack } from "../../../src/base/core/thrown.js";
import type { Violation } from "../../../src/simulator/checkers/violation.js";
import { forkRandom } from "../../../src/simulator/world/random.js";
import { GuaranteeViolation, StoreCluster, type StoreShape } from "./store-cluster.js";
import {
  crashInCompaction,
  crashSome,
  cutPower,
  fillDisks,
  loseDisk,
  returnAfterDays,
  slowDisks,
  stopAll,
} from "./store-disk-incidents.js";
import {
  age,
  busyUpdater,
  crashedHolder,
  crashInTurn,
  crashLoop,
  deafReader,
  deploy,
  HOUR_MS,
  type Incident,
  moveUnderReader,
  outlastSilence,
  pause,
  pausedHolder,
  pauseThroughDeploy,
  resetLinks,
  shortSplit,
  unseenCrash,
} from "./store-incidents.js";
import { GROUPS, StoreLoad } from "./store-load.js";
import { balance, faultInMove } from "./store-move-incidents.js";
import { killOldReplicas, restlessOverlap } from "./store-overlap-incidents.js";
import { quietThenDeploy, quietThenPause } from "./store-quiet-incidents.js";
import { cutOff, restlessSplit, split } from "./store-split-incidents.js";

/** The bytes that a size-limited store allows for each key group, in addition to the group's large value. */
const GROUP_BYTES = 400;

/**
 * The outcome of one store simulation: the violated guarantee if there is one, a readable log of events, and the hash
 * of the trace.
 */
export interface StoreRunResult {
  readonly violation: Violation | undefined;
  readonly story: readonly string[];
  readonly traceHash: string;
}

/**
 * Simulates one store under load through a few incidents. The result depends only on `seed`. If `script` is given, it
 * runs instead of the randomly drawn incidents.
 */
export async function playStoreRun(
  seed: number,
  script: Incident = drawIncidents,
): Promise<StoreRunResult> {
  const cluster = new StoreCluster(seed, drawStoreShape(seed));
  const { sim, story } = cluster;
  try {
    await play(cluster, script);
    return { violation: undefined, story, traceHash: sim.traceHash };
  } catch (error) {
    const message = error instanceof GuaranteeViolation ? error.message : thrownStack(error);
    cluster.tell(`BROKEN: store: ${message}`);
    const violation: Violation = { invariant: "store", atMs: sim.nowMs, message };
    return { violation, story, traceHash: sim.traceHash };
  }
}

async function play(cluster: StoreCluster, script: Incident): Promise<void> {
  const { shape } = cluster;
  const load = new StoreLoad(cluster);
  cluster.tell(`a store run: ${JSON.stringify(shape)}`);
  for (let count = 0; count < shape.members; count += 1) cluster.start(cluster.takeSpare());
  await cluster.runWhile(() => cluster.whyUnsettled());
  await load.fill();
  await script(cluster, load);
  load.judge();
}

async function drawIncidents(cluster: StoreCluster, load: StoreLoad): Promise<void> {
  const { shape, random } = cluster;
  if (random() < 0.7) {
    await load.burst();
    await age(cluster, load, random() * 12 * HOUR_MS);
    await load.check();
  }
  const ofReaders = {
    deafReader,
    busyUpdater,
    unseenCrash,
    moveUnderReader,
    pausedHolder,
    crashedHolder,
    quietThenPause,
    quietThenDeploy,
  };
  const choices: Record<string, Incident>[] = [
    incidentsOf(shape),
    ofReaders,
    incidentsOf(shape),
    { faultInMove },
    { balance },
    { shortSplit },
    { restlessSplit },
  ];
  for (const choice of choices) {
    const [name, incident] = cluster.pick(Object.entries(choice));
    cluster.tell(`incident: ${name}`);
    await incident(cluster, load);
    await load.check();
    await outlastSilence(cluster, load);
  }
}

function incidentsOf({ hasDisk, maxBytes }: StoreShape): Record<string, Incident> {
  const common = {
    deploy,
    crashInTurn,
    resetLinks,
    pause,
    pauseThroughDeploy,
    cutOff,
    split,
    killOldReplicas,
    restlessOverlap,
  };
  // Two incidents run only on a store without a size limit:
  //
  // - `crashLoop`, because the store guarantees its extra protection against crashes of new holders only while it has
  //   free capacity.
  // - `crashInCompaction`, because triggering a compaction needs large writes.
  const hasRoom = maxBytes === undefined;
  if (!hasDisk) return { ...common, ...(hasRoom && { crashLoop }) };
  const onDisk = { crashSome, loseDisk, cutPower, stopAll, fillDisks, slowDisks, returnAfterDays };
  return { ...common, ...onDisk, ...(hasRoom && { crashInCompaction }) };
}

function drawStoreShape(seed: number): StoreShape {
  const random = forkRandom(seed, "store shape");
  const members = 2 + randomIndex(4, random);
  const valueBytes = random() < 0.15 ? 50_000 : 200;
  return {
    members,
    minMembers: random() < 0.3 && members > 2 ? Math.floor(members / 2) + 1 : 1,
    shards: 2 + randomIndex(5, random),
    hasDisk: random() < 0.7,
    oneWayMs: 0.5 + Math.floor(10 * random() * random()),
    valueBytes,
    maxBytes: random() < 0.3 ? GROUPS * (valueBytes + GROUP_BYTES) : undefined,
    hasArbiter: random() < 0.3,
  };
}
