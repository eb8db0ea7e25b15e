// Floods the rate limits and the cache of three replicas with heaps of 256 MB, through a deploy and a kill -9.
// It fails if a replica dies, or a session is lost.
//   --batches 10000   each has 500 new rate-limit keys and 200 kB of cache writes

import { parseArgs } from "node:util";
import { type Child, fork } from "../test/support/child.js";
import { printColumns } from "./support/report.js";

const USERS = 2_000;
const BATCH = { keys: 500, values: 20, valueBytes: 10_000 };

const { values: flags } = parseArgs({ options: { batches: { type: "string", default: "10000" } } });
const batches = Number(flags.batches);
/** With their addresses, the oldest first. */
const serving = new Map<Child, string>();
let [nextBatch, failedCalls, peakBytes] = [0, 0, 0];

const leavesMs: number[] = [];

async function add(): Promise<void> {
  const file = new URL("store-flood/replica.ts", import.meta.url);
  const replica = fork(file, [...serving.values()], { execArgv: ["--max-old-space-size=256"] });
  serving.set(replica, await replica.call("ready"));
}

async function replaceOldest(isPlanned: boolean): Promise<void> {
  const [oldest] = serving.keys();
  const startMs = performance.now();
  serving.delete(oldest);
  peakBytes = Math.max(peakBytes, await oldest.call<number>("peakBytes"));
  if (isPlanned) {
    await oldest.call("leave");
    leavesMs.push(performance.now() - startMs);
    console.error(`one has left in ${Math.round(performance.now() - startMs)} ms`);
  }
  await oldest.stop();
  await add();
  console.error(
    `replaced one in ${Math.round(performance.now() - startMs)} ms, at batch ${nextBatch}`,
  );
}

/** A batch that a replica has taken along is sent to another. */
async function send(batch: number): Promise<number> {
  const replica = [...serving.keys()][batch % serving.size];
  try {
    return await replica.call("flood", batch, BATCH);
  } catch (error) {
    if (serving.has(replica)) throw error;
    return await send(batch);
  }
}

async function floodWhile(goesOn: () => boolean): Promise<void> {
  const lane = async (): Promise<void> => {
    while (goesOn()) {
      const failed = await send(nextBatch++);
      failedCalls += failed;
    }
  };
  await Promise.all([lane(), lane(), lane()]);
}

while (serving.size < 3) await add();
await [...serving.keys()][0].call("logIn", USERS);
// By then both stores are full.
await floodWhile(() => nextBatch < batches / 2);
let isReplacing = true;
const flood = floodWhile(() => isReplacing || nextBatch < batches);
for (const isPlanned of [true, true, true, false]) await replaceOldest(isPlanned);
isReplacing = false;
await flood;

const replicas = [...serving.keys()];
const lostSessions = await replicas[0].call<number>("lostSessions", USERS);
const peaks = await Promise.all(replicas.map((each) => each.call<number>("peakBytes")));
printColumns({
  "three replicas": {
    "distinct rate-limit keys": nextBatch * BATCH.keys,
    "cache writes, MB": (nextBatch * BATCH.values * BATCH.valueBytes) / 1e6,
    "failed calls": failedCalls,
    "the longest leave, s": Math.max(...leavesMs) / 1_000,
    [`lost sessions, of ${USERS}`]: lostSessions,
    "peak resident memory of a replica, MB": Math.max(peakBytes, ...peaks) / 1e6,
  },
});
process.exit(lostSessions === 0 ? 0 : 1);
