// The application of the suite `application` in real processes: a rolling deploy, a kill -9 and a pause.
//
//   --members 24
//   --agents 0       this many agents hold the stores, and the members have `hold: false`
//   --only deploy    some of rest, deploy, kill and pause
//   --revision REV   measures that revision or folder in place of this build

import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import type { Child } from "../test/support/child.js";
import { callAll, ProcessCluster } from "../test/support/process-cluster.js";
import { startAgent } from "./support/agent.js";
import { checkoutOf } from "./support/builds.js";
import { cpuMsWithEndedChildren } from "./support/process-figures.js";
import { type Figures, printColumns } from "./support/report.js";

const STORES = ["sessions", "rate-limits", "cache"];
const FIRST_PORT = 21_000;
const FIRST_AGENT_PORT = 20_900;
const CALL_EVERY_MS = 25;
const PUBLISH_EVERY_CALLS = 41;
const WAVES = 4;
const PAUSE_MS = 8_000;
const AFTERMATH_MS = 5_000;

const { values } = parseArgs({
  options: {
    members: { type: "string", default: "24" },
    agents: { type: "string", default: "0" },
    only: { type: "string", default: "rest,deploy,kill,pause" },
    revision: { type: "string", default: "gossip" },
  },
});
const root = await checkoutOf(values.revision);
const agentPorts = Array.from(
  { length: Number(values.agents) },
  (_, index) => FIRST_AGENT_PORT + index,
);
const hold = agentPorts.length === 0;
// The first two members are replaced in different waves.
const seeds = (hold ? [FIRST_PORT, FIRST_PORT + 1] : agentPorts).map(addressOf);
const indices = Array.from({ length: Number(values.members) }, (_, index) => index);
const program = new URL("application-processes/member.mjs", import.meta.url);
const cluster = new ProcessCluster(program, [root]);
/** The latest process at each port. */
const members: Child[] = [];
/** Each key is incremented once, so any value but 1 shows a lost or a repeated write. */
const written: [store: string, key: string][] = [];
let tally = { calls: 0, failed: 0, longestMs: 0, reports: 0 };

function addressOf(port: number): string {
  return `127.0.0.1:${port}`;
}

async function start(index: number): Promise<void> {
  const [child] = cluster.fork(1);
  members[index] = child;
  child.messages.each((report) => {
    tally.reports += 1;
    console.error(`member ${index} reports ${report}`);
  });
  await child.call("start", { address: addressOf(FIRST_PORT + index), seeds }, STORES, hold);
  cluster.serving.push(child);
}

function memberFor(turn: number): Child {
  return cluster.serving[turn % cluster.serving.length];
}

async function write(child: Child): Promise<void> {
  const store = STORES[Math.floor(Math.random() * STORES.length)] as string;
  const atMs = performance.now();
  const key = `key ${atMs}`;
  tally.calls += 1;
  try {
    if (tally.calls % PUBLISH_EVERY_CALLS === 0) await child.call("publish", key);
    await child.call("increment", store, key);
    written.push([store, key]);
  } catch (error) {
    tally.failed += 1;
    console.error(String(error));
  }
  tally.longestMs = Math.max(tally.longestMs, performance.now() - atMs);
}

/** Signals a member once the calls that were made through it have ended. Calls to its keys go on. */
async function signal(index: number, name: NodeJS.Signals): Promise<Child> {
  const child = members[index];
  await cluster.unlist([child]);
  child.kill(name);
  return child;
}

async function deploy(): Promise<void> {
  for (let wave = 0; wave < WAVES; wave += 1) {
    const replaced = indices.filter((index) => index % WAVES === wave);
    await Promise.all(replaced.map(async (index) => (await signal(index, "SIGTERM")).ended));
    await Promise.all(replaced.map(start));
  }
}

async function pause(index: number): Promise<void> {
  const child = await signal(index, "SIGSTOP");
  await sleep(PAUSE_MS);
  child.kill("SIGCONT");
  cluster.serving.push(child);
}

function cpuSeconds(): number {
  return cpuMsWithEndedChildren([...agents, ...cluster.serving].map(({ pid }) => pid)) / 1_000;
}

async function underTraffic(incident: () => Promise<unknown>): Promise<Figures> {
  await callAll(cluster.serving, "ready");
  tally = { calls: 0, failed: 0, longestMs: 0, reports: 0 };
  const cpuBefore = cpuSeconds();
  const writes: Promise<void>[] = [];
  const traffic = setInterval(() => {
    writes.push(cluster.send(write, memberFor(tally.calls)));
  }, CALL_EVERY_MS);
  await incident();
  await sleep(AFTERMATH_MS);
  clearInterval(traffic);
  await Promise.all(writes);
  const cpu = cpuSeconds() - cpuBefore;
  const read = await Promise.all(written.map((at, turn) => memberFor(turn).call("get", ...at)));
  return {
    calls: tally.calls,
    "failed calls": tally.failed,
    "the longest call, ms": tally.longestMs,
    "CPU time, s": cpu,
    "lost or repeated writes": read.filter((value) => value !== 1).length,
    "reported losses and gaps": tally.reports,
    "singletons afterwards": (await callAll(cluster.serving, "runsSingleton")).filter(Boolean)
      .length,
  };
}

const incidents = {
  rest: async () => {},
  deploy,
  kill: () => signal(indices.length - 1, "SIGKILL"),
  pause: () => pause(0),
};

const agents = await Promise.all(
  agentPorts.map((port) =>
    startAgent(root, addressOf(port), `--seed=${seeds}`, `--store=${STORES}`),
  ),
);
const startedAtMs = performance.now();
await Promise.all(indices.map(start));
await callAll(cluster.serving, "ready");
console.log(
  `All stores were ready ${Math.round(performance.now() - startedAtMs)} ms after the start.\n`,
);
const columns: Record<string, Figures> = {};
for (const [name, incident] of Object.entries(incidents)) {
  if (values.only.split(",").includes(name)) columns[name] = await underTraffic(incident);
}
printColumns(columns);
process.exit();
