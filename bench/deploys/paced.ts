// A rolling deploy as Kubernetes makes it, of real replicas with three small stores, under 40 calls a second. A quarter
// of the replicas are replaced at a time. A new replica awaits `store.ready()`, and after a gap an old one gets SIGTERM.

import assert from "node:assert/strict";
import { randomInt } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { callAll, ProcessCluster } from "../../test/support/process-cluster.js";
import { startBroker } from "../messages/brokers.js";
import { startAgent } from "../support/agent.js";
import { cpuMsWithEndedChildren } from "../support/process-figures.js";
import type { Figures } from "../support/report.js";
import { keyOf, LIFETIME_MS } from "./sessions.js";

const GOSSIP_MEMBER = new URL("../application-processes/member.mjs", import.meta.url);
const REDIS_MEMBER = new URL("redis-member.mjs", import.meta.url);
const STORES = ["sessions", "rate-limits", "cache"];
/** Two of the stores have 1.3 MB each. */
const RECORDS = ["sessions", "cache"].flatMap((store) =>
  times(512, (index) => ({ store, key: keyOf(index), value: "v".repeat(2_500) })),
);
const AGENTS = 3;
const CALL_EVERY_MS = 25;
const PUBLISH_EVERY_CALLS = 41;
const REST_MS = 3_000;
const GAP_MS = 2_000;
const NOTICE_MS = 3_000;
const AFTERMATH_MS = 5_000;

export interface Contender {
  readonly root: string;
  readonly dataAt: "redis" | "replicas" | "agents";
}

/** Fails if a call fails, or if a write is lost or repeated. */
export async function pacedFigures(contender: Contender, size: number): Promise<Figures> {
  const { root, dataAt } = contender;
  const servers = await startServers(contender);
  await using _ = { [Symbol.asyncDispose]: () => Promise.all(servers.map((each) => each.stop())) };
  await using cluster = new ProcessCluster(dataAt === "redis" ? REDIS_MEMBER : GOSSIP_MEMBER, [
    root,
  ]);
  const cpuMs = () =>
    cpuMsWithEndedChildren([...servers, ...cluster.serving].map(({ pid }) => pid));

  async function addReplica(): Promise<void> {
    const hold = dataAt === "replicas";
    const seeds = (hold ? cluster.serving.slice(-2) : servers).map(({ address }) => address);
    const [child] = cluster.fork(1);
    child.messages.each((report) => console.error(`a replica reports ${report}`));
    const options = { address: "127.0.0.1:0", seeds };
    const address = await child.call("start", options, STORES, hold, { noticeMs: NOTICE_MS });
    await child.call("ready");
    cluster.serving.push(Object.assign(child, { address }));
  }

  await addReplica();
  await Promise.all(times(size - 1, addReplica));
  await callAll(cluster.serving, "ready");
  for (const { store, key, value } of RECORDS)
    await cluster.serving[0].call("set", store, key, value, { ttlMs: LIFETIME_MS });
  await sleep(REST_MS);

  const cpuBeforeMs = cpuMs();
  const writes = await writesDuring(cluster, deploy(cluster, addReplica));
  const spentMs = cpuMs() - cpuBeforeMs;
  for (const { store, key, value } of [...RECORDS, ...writes]) {
    const found = await cluster.serving[0].call("get", store, key);
    assert.equal(found, value, `the write of "${key}" to ${store} was lost or repeated`);
  }
  const durations = writes.map(({ ms }) => ms).sort((a, b) => a - b);
  return {
    "p99, ms": durations[Math.floor(0.99 * durations.length)],
    "the longest call, ms": durations.at(-1),
    "CPU time for each replaced process, ms": spentMs / size,
    calls: writes.length,
  };
}

/** Starts the processes that the deploy does not replace. */
async function startServers({ root, dataAt }: Contender) {
  if (dataAt === "replicas") return [];
  if (dataAt === "redis") {
    const { server, address } = await startBroker("redis");
    return [Object.assign(server, { address })];
  }
  const start = (...flags) => startAgent(root, "127.0.0.1:0", `--store=${STORES}`, ...flags);
  const first = await start();
  return [first, ...(await Promise.all(times(AGENTS - 1, () => start(`--seed=${first.address}`))))];
}

async function deploy(cluster: ProcessCluster, addReplica: () => Promise<void>): Promise<void> {
  const old = [...cluster.serving];
  async function replaceInTurn(): Promise<void> {
    while (old.length > 0) {
      const replica = old.shift();
      await addReplica();
      await sleep(GAP_MS);
      await cluster.unlist([replica]);
      replica.kill("SIGTERM");
      await replica.ended;
    }
  }
  await Promise.all(times(Math.ceil(old.length / 4), replaceInTurn));
  await sleep(AFTERMATH_MS);
}

/** Increments new keys until `work` ends. This process times the calls, so the wait for a busy replica counts too. */
async function writesDuring(cluster: ProcessCluster, work: Promise<void>) {
  async function write(turn: number) {
    const [store, key] = [STORES[randomInt(STORES.length)], `key ${turn}`];
    const startMs = performance.now();
    await cluster.send((replica) => replica.call("increment", store, key));
    const ms = performance.now() - startMs;
    if (turn % PUBLISH_EVERY_CALLS === 0)
      await cluster.send((replica) => replica.call("publish", key));
    return { store, key, value: 1, ms };
  }
  const writes = [];
  // A failed call is an unhandled rejection, which ends the benchmark at once.
  const traffic = setInterval(() => writes.push(write(writes.length)), CALL_EVERY_MS);
  await work.finally(() => clearInterval(traffic));
  return Promise.all(writes);
}

function times<Item>(length: number, make: (index: number) => Item): Item[] {
  return Array.from({ length }, (_, index) => make(index));
}
