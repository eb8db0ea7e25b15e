// Floods the rate limits and the cache of three replicas with heaps of 256 MB, through a deploy and a kill -9.
// It fails if a replica dies, or a session is lost.

import { ROOT } from "../../scripts/revision.js";
import { callAll, ProcessCluster } from "../../test/support/process-cluster.js";
import type { Figures } from "../support/report.js";

const USERS = 2_000;
const BATCH = { keys: 500, values: 20, valueBytes: 10_000 };

async function replaceOldest(cluster: ProcessCluster, isPlanned: boolean) {
  const [oldest] = cluster.serving;
  const startMs = performance.now();
  await cluster.unlist([oldest]);
  const peakBytes = await oldest.call<number>("peakBytes");
  if (isPlanned) await oldest.call("leave");
  const leaveMs = isPlanned ? performance.now() - startMs : 0;
  await oldest.stop();
  await cluster.add();
  console.error(`replaced a replica in ${Math.round(performance.now() - startMs)} ms`);
  return { peakBytes, leaveMs };
}

/** Returns the number of failed calls. If the replica is replaced meanwhile, another replica gets the batch. */
async function send(cluster: ProcessCluster, batch: number): Promise<number> {
  const replica = cluster.serving[batch % cluster.serving.length];
  try {
    return await replica.call("flood", batch, BATCH);
  } catch (error) {
    if (cluster.serving.includes(replica)) throw error;
    return await send(cluster, batch);
  }
}

export async function floodFigures(batches: number): Promise<Figures> {
  await using cluster = new ProcessCluster(new URL("adapter-member.ts", import.meta.url), [ROOT], {
    execArgv: ["--max-old-space-size=256"],
  });
  let nextBatch = 0;
  let failedCalls = 0;
  const floodWhile = async (goesOn: () => boolean): Promise<void> => {
    const lane = async (): Promise<void> => {
      while (goesOn()) {
        const failed = await send(cluster, nextBatch++);
        failedCalls += failed;
      }
    };
    await Promise.all([lane(), lane(), lane()]);
  };

  while (cluster.serving.length < 3) await cluster.add();
  await cluster.serving[0].call("logIn", USERS);
  // By then both stores are full.
  await floodWhile(() => nextBatch < batches / 2);
  const plan = [true, true, true, false];
  const replaced = [];
  const flood = floodWhile(() => replaced.length < plan.length || nextBatch < batches);
  for (const isPlanned of plan) replaced.push(await replaceOldest(cluster, isPlanned));
  await flood;

  const lostSessions = await cluster.serving[0].call<number>("lostSessions", USERS);
  if (lostSessions > 0) process.exitCode = 1;
  const peaks = await callAll<number>(cluster.serving, "peakBytes");
  peaks.push(...replaced.map(({ peakBytes }) => peakBytes));
  return {
    "distinct rate-limit keys": nextBatch * BATCH.keys,
    "cache writes, MB": (nextBatch * BATCH.values * BATCH.valueBytes) / 1e6,
    "failed calls": failedCalls,
    "the longest leave, s": Math.max(...replaced.map(({ leaveMs }) => leaveMs)) / 1_000,
    [`lost sessions, of ${USERS}`]: lostSessions,
    "peak resident memory of a replica, MB": Math.max(...peaks) / 1e6,
  };
}
