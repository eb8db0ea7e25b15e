// Compares BullMQ on three agents with --redis, on one Redis and on PostgreSQL. Needs redis-server and postgresql.
// PostgreSQL syncs each commit to disk. The agents keep each job at two of them, and Redis keeps it in its memory.
//   --rounds 3    measurements of each system, after a warm-up round
//   --jobs 5000   jobs in each measurement

import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { createPostgresBackend, Queue, Worker } from "bullmq";
import { PostgresServer } from "../test/engines/support/postgres-server.js";
import { startBroker } from "./messages/brokers.js";
import { startRedisAgents } from "./support/agent.js";
import { medians, printColumns } from "./support/report.js";
import { median } from "./support/statistics.js";
import { inTurns } from "./support/turns.js";

const { values: flags } = parseArgs({
  options: { rounds: { type: "string", default: "3" }, jobs: { type: "string", default: "5000" } },
});
const JOBS = Number(flags.jobs);
/** The concurrency of each of the three replicas, both when it adds jobs and when it runs them. */
const CONCURRENCY = 16;
const LONE_JOBS = 100;
const DATA = { text: "t".repeat(200) };

const range = (length) => Array.from({ length }, (_, index) => index);
const add = (queue) => queue.add("mail", DATA, { removeOnComplete: true });
let queueCount = 0;

async function rateOf(work) {
  const startMs = performance.now();
  await work();
  return (1_000 * JOBS) / (performance.now() - startMs);
}

async function addAll(queues) {
  let left = JOBS;
  const lane = async (index) => {
    while (left-- > 0) await add(queues[index % queues.length]);
  };
  await Promise.all(range(queues.length * CONCURRENCY).map(lane));
}

function runAll(workers) {
  let left = JOBS;
  return new Promise((resolve, reject) => {
    for (const worker of workers)
      worker
        .on("completed", () => --left === 0 && resolve())
        .run()
        .catch(reject);
  });
}

async function startDelayMs(queues, workers) {
  const delays = [];
  for (const index of range(LONE_JOBS)) {
    await sleep(10);
    const [startMs, ended] = [performance.now(), new AbortController()];
    const started = Promise.any(workers.map((worker) => once(worker, "active", ended)));
    const timed = started.then(() => delays.push(performance.now() - startMs));
    await Promise.all([timed, add(queues[index % queues.length])]);
    ended.abort();
  }
  return median(delays);
}

async function measure({ connections, backend }) {
  const name = `jobs-${++queueCount}`;
  const queues = connections.map((connection) => new Queue(name, { connection }, backend));
  const workers = connections.map((connection) => {
    const options = { connection, concurrency: CONCURRENCY, autorun: false };
    return new Worker(name, async () => {}, options, backend);
  });
  for (const each of [...queues, ...workers]) await each.waitUntilReady();
  const figures = {
    "jobs added a second": await rateOf(() => addAll(queues)),
    "jobs done a second": await rateOf(() => runAll(workers)),
    "ms until an idle worker starts a job": await startDelayMs(queues, workers),
  };
  await Promise.all([...workers, ...queues].map((each) => each.close()));
  return figures;
}

const [agents, broker] = [await startRedisAgents(3), await startBroker("redis")];
const postgres = await PostgresServer.start({ syncs: true });
const systems = {
  "three agents": { connections: agents.map(({ redis }) => ({ url: `redis://${redis}` })) },
  Redis: { connections: range(3).map(() => ({ url: `redis://${broker.address}` })) },
  PostgreSQL: {
    connections: range(3).map(() => ({ connectionString: postgres.url, migrate: true })),
    backend: createPostgresBackend,
  },
};
await inTurns(Object.values(systems), 1, measure);
const rounds = await inTurns(Object.values(systems), Number(flags.rounds), measure);
printColumns(
  Object.fromEntries(Object.keys(systems).map((name, at) => [name, medians(rounds[at])])),
);
// A stopped last holder would wait for a successor.
for (const agent of agents) agent.kill("SIGKILL");
await Promise.all([broker.server, postgres, ...agents].map((each) => each.stop()));
