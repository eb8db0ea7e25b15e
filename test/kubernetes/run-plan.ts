// The first process in the namespaces that run.ts creates. It starts a cluster, runs a plan's steps and judges each.

import { networkInterfaces } from "node:os";
import { basename } from "node:path";
import { startControlPlane } from "./cluster/control-plane.js";
import { log, problems } from "./cluster/events.js";
import { createNetwork } from "./cluster/network.js";
import { shell } from "./cluster/programs.js";
import { NODES, startKubelets } from "./kubelet/nodes.js";
import { parsePlan, type Step } from "./plans.js";
import { SET_UPS } from "./set-ups.js";
import { awaitAnswers, startUsers, takeTally } from "./users.js";
import { apply, podsOn, replicas } from "./workload.js";

if (process.pid !== 1 || Object.keys(networkInterfaces()).length > 0)
  throw new Error("Start run.ts instead. This program changes the network and the mounts.");

const { setUp, steps } = parsePlan(process.argv[2]);
const objects = SET_UPS[setUp]();
const hasUsers = objects.some(({ metadata }) => metadata.name === "shop");
let hadPods = false;

/** Runs a step, prints its outcome, and returns whether it has passed. */
async function judge({ text, mayFailRequests, run }: Step): Promise<boolean> {
  log(`BEGIN ${text}`);
  const beganAtMs = Date.now();
  await run();
  const seconds = Math.round((Date.now() - beganAtMs) / 1000);
  const hasPods = (await replicas()) > 0;
  // Without pods no request is answered, so a lost session is detected only in the next step that has pods.
  if (hasUsers && hasPods) await awaitAnswers();

  const { requests, failures, lostSessions, lostWrites, longestMs } = takeTally();
  const mustServe = hadPods && hasPods && !mayFailRequests;
  hadPods = hasPods;
  const unexpectedFailures = mustServe ? failures.length : 0;
  const hasPassed = lostSessions + lostWrites + unexpectedFailures + problems.length === 0;
  const causes = failures.length > 0 ? ` (${[...new Set(failures)].join(", ")})` : "";
  const line = [
    `${hasPassed ? "ok" : "FAIL"} ${basename(process.env.LOGS)} ${setUp}, ${text}: ${seconds} s`,
    `lost ${lostSessions} sessions and ${lostWrites} writes`,
    `${failures.length} of ${requests} requests failed${causes}`,
    `longest ${longestMs} ms`,
    `pods by node ${NODES.map((node) => podsOn(node).length).join("+")}`,
    ...problems.splice(0),
  ].join("; ");
  console.log(line);
  log(line);
  return hasPassed;
}

// All files of the cluster are in this private mount, so they vanish with it.
shell("mount -t tmpfs tmpfs /run");
process.chdir("/run");
createNetwork();
await startControlPlane();
await startKubelets();
startUsers();

const first = { text: "apply", mayFailRequests: true, run: () => apply(objects) };
if (!(await judge(first))) process.exit(1);
let hasFailed = false;
for (const step of steps) if (!(await judge(step))) hasFailed = true;
process.exit(hasFailed ? 1 : 0);
