// The simulator's speed and memory with 1,000 and 5,000 idle peers. It fails beyond its bounds.

import { fork } from "../test/support/child.js";
import { printColumns } from "./support/report.js";

const LOADS = [
  { peers: 1_000, virtualS: 60, maxS: 60, maxMiB: 4_096 },
  { peers: 5_000, virtualS: 3, maxS: Number.POSITIVE_INFINITY, maxMiB: 1_024 },
];

type Cost = Record<"wallS" | "cpuS" | "peakMiB" | "messages", number>;

for (const { peers, virtualS, maxS, maxMiB } of LOADS) {
  await using worker = fork(new URL("simulator/worker.ts", import.meta.url));
  const cost = await worker.call<Cost>("simulate", peers, virtualS * 1_000);
  printColumns({ [`${peers} peers, ${virtualS} virtual seconds`]: cost });
  // The smaller time, because other work on the machine inflates the wall time.
  if (Math.min(cost.wallS, cost.cpuS) > maxS || cost.peakMiB > maxMiB) {
    console.error(`beyond the bounds of ${maxS} s and ${maxMiB} MiB`);
    process.exitCode = 1;
  }
}
