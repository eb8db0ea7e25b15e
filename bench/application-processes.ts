// The application of the suite `application` in real processes: a rolling deploy, a kill -9 and a pause.
//
//   --members 24
//   --revision REV   measures that revision in place of this build

import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { buildRevision, ROOT } from "../scripts/revision.js";
import { type Child, fork } from "../test/support/child.js";
import { type Figures, printColumns } from "./support/report.js";

const STORES = ["sessions", "rate-limits", "cache"];
const FIRST_PORT = 21_000;
const CALL_EVERY_MS = 25;
const PUBLISH_EVERY_CALLS = 41;
const WAVES = 4;
const PAUSE_MS = 8_000;
const AFTERMATH_MS = 5_000;

const { values } = parseArgs({
  options: { members: { type: "string", default: "24" }, revision: { type: "string" } },
});
const root = values.revision ? (await buildRevision(values.revision)).source : ROOT;
const indices = Array.from({ length: Number(values.members) }, (_, index) => index);
/** The members that get calls, as a load balancer would know them. */
const serving = new Map<number, Child>();
const running = new Map<Promise<void>, Child>();
/** Each key is incremented once, so any value but 1 shows a lost or a repeated write. */
const written: [store: string, key: string][] = [];
let tally = { calls: 0, failed: 0, longestMs: 0, reports: 0 };

async function start(index: number): Promise<void> {
  const child = fork(new URL("application-processes/member.mjs", import.meta.url), [root]);
  child.messages.each((report) => {
    tally.reports += 1;
    console.error(`member ${index} reports ${report}`);
  });
  // The two seeds are replaced in different waves.
  const [address, ...seeds] = [index, 0, 1].map((each) => `127.0.0.1:${FIRST_PORT + each}`);
  await child.call("start", { address, seeds }, STORES);
  serving.set(index, child);
}

function memberFor(turn: number): Child {
  return [...serving.values()][turn % serving.size] as Child;
}

function callAll(name: string): Promise<unknown[]> {
  return Promise.all(Array.from(serving.values(), (child) => child.call(name)));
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
  const child = serving.get(index) as Child;
  serving.delete(index);
  for (const [call, caller] of running) if (caller === child) await call;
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
  serving.set(index, child);
}

async function underTraffic(incident: () => Promise<unknown>): Promise<Figures> {
  await callAll("ready");
  tally = { calls: 0, failed: 0, longestMs: 0, reports: 0 };
  const traffic = setInterval(() => {
    const child = memberFor(tally.calls);
    const call: Promise<void> = write(child).finally(() => running.delete(call));
    running.set(call, child);
  }, CALL_EVERY_MS);
  await incident();
  await sleep(AFTERMATH_MS);
  clearInterval(traffic);
  await Promise.all(running.keys());
  const read = await Promise.all(written.map((at, turn) => memberFor(turn).call("get", ...at)));
  return {
    calls: tally.calls,
    "failed calls": tally.failed,
    "the longest call, ms": tally.longestMs,
    "lost or repeated writes": read.filter((value) => value !== 1).length,
    "reported losses and gaps": tally.reports,
    "singletons afterwards": (await callAll("runsSingleton")).filter(Boolean).length,
  };
}

await Promise.all(indices.map(start));
printColumns({
  rest: await underTraffic(async () => {}),
  deploy: await underTraffic(deploy),
  "kill -9": await underTraffic(() => signal(indices.length - 1, "SIGKILL")),
  pause: await underTraffic(() => pause(0)),
});
process.exit();
