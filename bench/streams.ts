// The CPU time and the delay of a streamed token among three replicas, beside the package resumable-stream on Redis.
// Each answer has one reader: at its producer, or at the next replica. It needs redis-server, whose CPU time counts too.
//   --answers 60   answers at once, each of 200 tokens at 50 a second
//   --rounds 5

import { randomUUID } from "node:crypto";
import { parseArgs } from "node:util";
import { median } from "../src/verification/experiments/statistics.js";
import { callAll, ProcessCluster } from "../test/support/process-cluster.js";
import { startBroker } from "./messages/brokers.js";
import { cpuMsOf } from "./support/process-figures.js";
import { type Figures, medians, printColumns } from "./support/report.js";
import { inTurns, pairedRatio } from "./support/turns.js";

const TOKENS = 200;
const REPLICAS = 3;
const CPU = "CPU time of a token, µs";

const { values: flags } = parseArgs({
  options: { answers: { type: "string", default: "60" }, rounds: { type: "string", default: "5" } },
});
const answerCount = Number(flags.answers);

interface Team {
  readonly cluster: ProcessCluster;
  readonly pids: readonly number[];
}

async function startTeam(cluster: ProcessCluster, redis?): Promise<Team> {
  for (let count = 0; count < REPLICAS; count += 1) await cluster.add(redis?.address);
  await callAll(cluster.serving, "ready");
  const processes = [...cluster.serving, ...(redis ? [redis.server] : [])];
  return { cluster, pids: processes.map(({ pid }) => pid) };
}

async function measure({ cluster, pids }: Team, remoteShare: number): Promise<Figures> {
  const replicas = cluster.serving;
  const beforeMs = cpuMsOf(pids);
  for (let answer = 0; answer < answerCount; answer += 1) {
    const id = randomUUID();
    const isRemote = answer < remoteShare * answerCount;
    await replicas[answer % REPLICAS].call("answer", id, TOKENS, isRemote);
    if (isRemote) await replicas[(answer + 1) % REPLICAS].call("resume", id, TOKENS);
  }
  const delaysMs = (await callAll<number[]>(replicas, "finish")).flat();
  return {
    [CPU]: (1_000 * (cpuMsOf(pids) - beforeMs)) / (answerCount * TOKENS),
    "median delay elsewhere, ms": median(delaysMs),
  };
}

const REPLICA = new URL("streams/replica.ts", import.meta.url);
const redis = await startBroker("redis");
await using _server = redis?.server;
await using ours = new ProcessCluster(REPLICA);
await using theirs = new ProcessCluster(REPLICA);
const teams = [await startTeam(ours), await startTeam(theirs, redis)];
await inTurns(teams, 2, (team) => measure(team, 0.5));
for (const share of [0.1, 1]) {
  const rounds = await inTurns(teams, Number(flags.rounds), (team) => measure(team, share));
  const [ourCpu, theirCpu] = rounds.map((figures) => figures.map((round) => round[CPU]));
  console.log(`${100 * share} % are read elsewhere`);
  printColumns({
    Gossip: { ...medians(rounds[0]), "CPU time, over Redis's": pairedRatio(ourCpu, theirCpu) },
    "resumable-stream": medians(rounds[1]),
  });
}
