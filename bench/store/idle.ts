// The CPU time of idle processes with the adapters. The clusters of both builds run at the same time.

import { setTimeout as sleep } from "node:timers/promises";
import { type Child, fork } from "../../test/support/child.js";
import { checkoutOf } from "../support/builds.js";
import type { Figures } from "../support/report.js";

const PROCESSES = 3;
/** V8 collects the garbage of the start for about half a minute. */
const SECONDS = { settling: 45, measured: 60 };

async function startCluster(folder: string): Promise<Child[]> {
  const members: Child[] = [];
  const seeds: string[] = [];
  while (members.length < PROCESSES) {
    const member = fork(new URL("idle-member.ts", import.meta.url), [folder, ...seeds]);
    members.push(member);
    seeds.push(await member.call("start"));
  }
  return members;
}

async function cpuMsOf(members: readonly Child[]): Promise<number> {
  const times = await Promise.all(members.map((member) => member.call<number>("cpuMs")));
  return times.reduce((sum, each) => sum + each);
}

async function idleCostOf(members: readonly Child[]): Promise<number> {
  await sleep(1_000 * SECONDS.settling);
  const before = await cpuMsOf(members);
  await sleep(1_000 * SECONDS.measured);
  return ((await cpuMsOf(members)) - before) / SECONDS.measured / PROCESSES;
}

export async function idleFigures(build: string): Promise<Figures> {
  const folders = await Promise.all(["gossip", build].map(checkoutOf));
  const clusters = await Promise.all(folders.map(startCluster));
  const [own, other] = await Promise.all(clusters.map(idleCostOf));
  await Promise.all(clusters.flat().map((member) => member.stop()));
  return { "CPU time of a process, ms a second": own, "over the other build": own / other };
}
