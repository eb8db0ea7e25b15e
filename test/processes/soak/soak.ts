// `npm run soak` runs a cluster of several processes under churn and updates for a long time. It checks that no live
// member is declared dead, that resource use does not grow, and that every peer ends up with every update.
//
// Options: --minutes, --peers, --processes, --churn (the percentage of peers replaced per minute) and --updates (per
// second).

import { parseArgs } from "node:util";
import { ProcessCluster } from "../../support/process-cluster.js";
import { printReport } from "./soak-report.js";
import { Soak, type SoakPlan } from "./soak-run.js";

const { values } = parseArgs({
  options: {
    minutes: { type: "string", default: "15" },
    peers: { type: "string", default: "32" },
    processes: { type: "string", default: "2" },
    churn: { type: "string", default: "5" },
    updates: { type: "string", default: "50" },
  },
});
const plan: SoakPlan = {
  minutes: Number(values.minutes),
  peers: Number(values.peers),
  processes: Number(values.processes),
  churnPercent: Number(values.churn),
  updatesPerSecond: Number(values.updates),
};
if (!Object.values(plan).every((value) => value > 0) || plan.minutes < 1.5) {
  console.error("all options are numbers above 0, and --minutes at least 1.5");
  process.exitCode = 2;
} else {
  await using cluster = new ProcessCluster(new URL("worker.ts", import.meta.url), [], {
    execArgv: ["--expose-gc", "--no-enable-source-maps"],
  });
  const result = await new Soak(plan, cluster.fork(plan.processes)).run();
  process.exitCode = printReport(plan, result) ? 0 : 1;
}
