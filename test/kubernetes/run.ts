// `npm run test:kubernetes` runs the shipped manifests under a real control plane and CoreDNS, with 100 users who must
// stay logged in. A stand-in replaces the kubelets. It prints one line for each step, and fails if a session or a write
// was lost, if a request failed in a planned operation, or if a step did not finish.
//
// Each argument is a plan for one cluster: a set-up of set-ups.ts, and steps of scenarios.ts. A few clusters run side
// by side. Without an argument, the release's plans run. For example:
//
//   npm run test:kubernetes -- "dns: restart, check, exec node --version" "k8s: pull 25, delete-all"

import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import { join } from "node:path";
import { ROOT } from "../files/packages.js";
import { atExit } from "../support/at-exit.js";
import { LOADER } from "../support/child.js";
import { parsePlan, RELEASE_PLANS } from "./plans.js";
import { installShop } from "./shop-image.js";

const PROGRAMS = join(ROOT, ".cache/kubernetes/bin");
/** More clusters would starve each other's pods of CPU for seconds, and requests would time out. */
const CLUSTERS_AT_ONCE = availableParallelism() + 1;

/** Runs a plan in a network without a route out. All processes and mounts end with the first process. */
async function runCluster(plan: string, app: string, logs: string): Promise<boolean> {
  mkdirSync(logs);
  const namespaces = ["--net", "--pid", "--mount-proc", "--kill-child"];
  const node = [process.execPath, ...LOADER];
  const main = join(ROOT, "test/kubernetes/run-plan.ts");
  const child = spawn("unshare", [...namespaces, ...node, main, plan], {
    cwd: logs,
    env: { PATH: `${PROGRAMS}:${process.env.PATH}:/usr/sbin`, APP: app, LOGS: logs },
    stdio: ["ignore", "inherit", "inherit"],
  });
  atExit(() => child.kill("SIGKILL"));
  const [code] = await once(child, "exit");
  return code === 0;
}

const plans = process.argv.length > 2 ? process.argv.slice(2) : RELEASE_PLANS;
for (const plan of plans) parsePlan(plan);
if (process.getuid?.() !== 0) throw new Error("Run this as root, because it creates namespaces.");
if (!existsSync(join(PROGRAMS, "coredns"))) throw new Error("Run .ci/install --release first.");

// The containers do not run as root, and must be able to read the shop.
process.umask(0o022);
const image = mkdtempSync(join(tmpdir(), "gossip-shop-"));
atExit(() => rmSync(image, { recursive: true, force: true }));
const app = await installShop(image);

const logs = mkdtempSync(join(tmpdir(), "gossip-kubernetes-logs-"));
console.log(`Each cluster has its logs in a folder of ${logs}. Read events.log first.`);
const waiting = plans.entries();
async function runWaitingPlans(): Promise<void> {
  for (const [index, plan] of waiting) {
    const hasPassed = await runCluster(plan, app, join(logs, String(index + 1)));
    if (!hasPassed) process.exitCode = 1;
  }
}
await Promise.all(Array.from({ length: CLUSTERS_AT_ONCE }, runWaitingPlans));
