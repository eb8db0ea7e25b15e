// The CPU time of idle processes with the adapters. The clusters of both builds run at the same time.

import { setTimeout as sleep } from "node:timers/promises";
import type { Child } from "../../test/support/child.js";
import { callAll, ProcessCluster } from "../../test/support/process-cluster.js";
import { checkoutOf } from "../support/builds.js";
import type { Figures } from "../support/report.js";

const PROCESSES = 3;
/** V8 collects the garbage of the start for about half a minute. */
const SECONDS = { settling: 45, measured: 60 };

async function startMembers(cluster: ProcessCluster): Promise<Child[]> {
  while (cluster.serving.length < PROCESSES) {
    const member = await cluster.add();
    await member.call("useEachAdapter");
  }
  return cluster.serving;
}

async function cpuMsOf(members: readonly Child[]): Promise<number> {
  const times = await callAll<number>(members, "cpuMs");
  return times.reduce((sum, each) => sum + each);
}

async function idleCostOf(members: readonly Child[]): Promise<number> {
  await sleep(1_000 * SECONDS.settling);
  const before = await cpuMsOf(members);
  await sleep(1_000 * SECONDS.measured);
  return ((await cpuMsOf(members)) - before) / SECONDS.measured / PROCESSES;
}

export async function idleFigures(build: string): Promise<Figures> {
  const program = new URL("adapter-member.ts", import.meta.url);
  await using ours = new ProcessCluster(program, [await checkoutOf("gossip")]);
  await using theirs = new ProcessCluster(program, [await checkoutOf(build)]);
  const clusters = await Promise.all([ours, theirs].map(startMembers));
  const [own, other] = await Promise.all(clusters.map(idleCostOf));
  return { "CPU time of a process, ms a second": own, "over the other build": own / other };
}
