// What the callers of three real replicas notice of a blue/green deploy, of a deploy that kills the old replicas, and of a crash.

import { setTimeout as sleep } from "node:timers/promises";
import type { Child } from "../../test/support/child.js";
import { callAll, ProcessCluster } from "../../test/support/process-cluster.js";
import type { Figures } from "../support/report.js";
import type { TimedCall } from "./replica.js";

const REPLICA = new URL("replica.ts", import.meta.url);
const SIZE = 3;
/** Members that start within ten seconds of the oldest are not on probation. */
const LEAST_AGE_MS = 12_000;
const OVERLAP_MS = 3_000;
const MARGIN_MS = 1_000;

async function addReady(cluster: ProcessCluster): Promise<Child> {
  const replica = await cluster.add();
  await replica.call("peerReady");
  return replica;
}

async function startFilled(cluster: ProcessCluster, bytes: number): Promise<Child[]> {
  while (cluster.serving.length < SIZE) await addReady(cluster);
  await callAll(cluster.serving, "settled", SIZE);
  await cluster.serving[0].call("fill", bytes);
  return [...cluster.serving];
}

async function endCalls(replicas: readonly Child[]): Promise<TimedCall[]> {
  return (await callAll<TimedCall[]>(replicas, "endCalls")).flat();
}

function figuresOf(calls: readonly TimedCall[]): Figures {
  const times = calls.map(({ ms }) => ms).sort((a, b) => a - b);
  return {
    "the longest call, ms": times.at(-1),
    "p99, ms": times[Math.floor(0.99 * times.length)],
    calls: calls.length,
    "failed calls": calls.filter(({ hasFailed }) => hasFailed).length,
  };
}

export async function blueGreenFigures(root: string, bytes: number): Promise<Figures> {
  await using cluster = new ProcessCluster(REPLICA, [root]);
  const [blue] = await Promise.all([startFilled(cluster, bytes), sleep(LEAST_AGE_MS)]);
  await callAll(blue, "startCalls");
  const green = await Promise.all(blue.map(() => addReady(cluster)));
  await callAll(green, "startCalls");
  await sleep(OVERLAP_MS);
  const blueCalls = await endCalls(blue);
  const signalledAtMs = performance.now();
  for (const replica of blue) replica.kill("SIGTERM");
  await Promise.all(blue.map(({ ended }) => ended));
  const shutdownMs = performance.now() - signalledAtMs;
  await callAll(green, "settled", SIZE);
  await sleep(MARGIN_MS);
  return {
    ...figuresOf([...blueCalls, ...(await endCalls(green))]),
    "SIGTERM until the old replicas have ended, ms": shutdownMs,
    "lost sessions": await green[0].call("lostSessions", bytes),
  };
}

export async function killOldFigures(root: string, bytes: number): Promise<Figures> {
  await using cluster = new ProcessCluster(REPLICA, [root]);
  const [old] = await Promise.all([startFilled(cluster, bytes), sleep(LEAST_AGE_MS)]);
  await callAll(old, "startCalls");
  const fresh = cluster.fork(SIZE);
  const waitsMs = await Promise.all(
    fresh.map((replica) => cluster.join(replica).then(() => replica.call<number>("storeReadyMs"))),
  );
  const oldCalls = await endCalls(old);
  await callAll(fresh, "startCalls");
  await cluster.kill(old);
  await callAll(fresh, "settled", SIZE);
  await sleep(MARGIN_MS);
  return {
    ...figuresOf([...oldCalls, ...(await endCalls(fresh))]),
    "the longest wait for store.ready(), ms": Math.max(...waitsMs),
    "lost sessions": await fresh[0].call("lostSessions", bytes),
  };
}

export async function killFigures(root: string, bytes: number): Promise<Figures> {
  await using cluster = new ProcessCluster(REPLICA, [root]);
  const [victim, ...others] = await startFilled(cluster, bytes);
  await callAll(others, "startCalls");
  await sleep(MARGIN_MS);
  const killedAtMs = performance.now();
  await victim.stop();
  await callAll(others, "settled", others.length);
  const rebuildMs = performance.now() - killedAtMs;
  await sleep(MARGIN_MS);
  return {
    ...figuresOf(await endCalls(others)),
    "until the copies are rebuilt, ms": rebuildMs,
    "the event loop's delay, p99, ms": Math.max(...(await callAll<number>(others, "lateMs"))),
  };
}
