// What one more store costs, however little it holds: the difference between clusters with few and with many stores.

import { callAll, ProcessCluster } from "../../test/support/process-cluster.js";
import { cpuMsOf } from "../support/process-figures.js";
import type { Figures } from "../support/report.js";

const PROCESSES = 3;
const [FEW, MANY] = [3, 33];

/** The CPU time of all processes: to open the stores, and then to replace one process. */
async function cpuMsWith(stores: number): Promise<{ open: number; replace: number }> {
  await using cluster = new ProcessCluster(new URL("many-member.ts", import.meta.url));
  for (let count = 0; count <= PROCESSES; count += 1) await cluster.add();
  const [newcomer, ...holders] = cluster.serving;
  const cpuMs = (): number => cpuMsOf(cluster.serving.map(({ pid }) => pid));
  const atStart = cpuMs();
  await callAll(holders, "open", stores);
  const whenOpen = cpuMs();
  await newcomer.call("open", stores);
  await holders[0].call("leave");
  return { open: whenOpen - atStart, replace: cpuMs() - whenOpen };
}

export async function manyFigures(): Promise<Figures> {
  const [few, many] = [await cpuMsWith(FEW), await cpuMsWith(MANY)];
  return {
    "CPU time of all processes to open it, ms": (many.open - few.open) / (MANY - FEW),
    "the same to replace one process, ms": (many.replace - few.replace) / (MANY - FEW),
  };
}
