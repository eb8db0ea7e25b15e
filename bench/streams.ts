// The CPU time and the delay of a streamed token among three replicas, beside the package resumable-stream on Redis.
// Each answer has one reader: at its producer, or at the next replica. It needs redis-server, whose CPU time counts too.
//   --answers 60   answers at once
//   --rounds 5
//   --gap 20       milliseconds between two tokens
//   --tokens 200
//   --shares 0.1,1 the shares of the answers that are read at the next replica
//   --with BUILD   compares with a revision or a built folder, in place of Redis

import { randomUUID } from "node:crypto";
import { parseArgs } from "node:util";
import { callAll, ProcessCluster } from "../test/support/process-cluster.js";
import { startBroker } from "./messages/brokers.js";
import { checkoutOf } from "./support/builds.js";
import { cpuMsOf } from "./support/process-figures.js";
import { type Figures, medians, printColumns } from "./support/report.js";
import { median } from "./support/statistics.js";
import { inTurns, pairedRatio } from "./support/turns.js";

const REPLICAS = 3;
/** Each loop starts this many answers in sequence. The loops run in parallel, so that all answers overlap. */
const STARTS_IN_A_ROW = 60;
const CPU = "CPU time of a token, µs";

const { values: flags } = parseArgs({
  options: {
    answers: { type: "string", default: "60" },
    rounds: { type: "string", default: "5" },
    gap: { type: "string", default: "20" },
    tokens: { type: "string", default: "200" },
    shares: { type: "string", default: "0.1,1" },
    with: { type: "string" },
  },
});
const answerCount = Number(flags.answers);
const tokens = { count: Number(flags.tokens), gapMs: Number(flags.gap) };

interface Team {
  readonly cluster: ProcessCluster;
  readonly pids: readonly number[];
}

async function startTeam(cluster: ProcessCluster, build: string, redis?): Promise<Team> {
  const checkout = await checkoutOf(build);
  for (let count = 0; count < REPLICAS; count += 1) await cluster.add(checkout, redis?.address);
  await callAll(cluster.serving, "ready");
  const processes = [...cluster.serving, ...(redis ? [redis.server] : [])];
  return { cluster, pids: processes.map(({ pid }) => pid) };
}

async function measure({ cluster, pids }: Team, remoteShare: number): Promise<Figures> {
  const replicas = cluster.serving;
  const beforeMs = cpuMsOf(pids);
  let begunCount = 0;
  const beginAnswers = async (): Promise<void> => {
    while (begunCount < answerCount) {
      const answer = begunCount++;
      const id = randomUUID();
      const isRemote = answer < remoteShare * answerCount;
      await replicas[answer % REPLICAS].call("answer", id, tokens, isRemote);
      if (isRemote) await replicas[(answer + 1) % REPLICAS].call("resume", id, tokens.count);
    }
  };
  await Promise.all(Array.from({ length: Math.ceil(answerCount / STARTS_IN_A_ROW) }, beginAnswers));
  const delaysMs = (await callAll<number[]>(replicas, "finish")).flat();
  return {
    [CPU]: (1_000 * (cpuMsOf(pids) - beforeMs)) / (answerCount * tokens.count),
    "median delay elsewhere, ms": median(delaysMs),
  };
}

const REPLICA = new URL("streams/replica.ts", import.meta.url);
const redis = flags.with ? undefined : await startBroker("redis");
await using _server = redis?.server;
await using ours = new ProcessCluster(REPLICA);
await using theirs = new ProcessCluster(REPLICA);
const teams = [
  await startTeam(ours, "gossip"),
  await startTeam(theirs, flags.with ?? "gossip", redis),
];
await inTurns(teams, Math.min(2, Number(flags.rounds)), (team) => measure(team, 0.5));
for (const share of flags.shares.split(",").map(Number)) {
  const rounds = await inTurns(teams, Number(flags.rounds), (team) => measure(team, share));
  const [ourCpu, theirCpu] = rounds.map((figures) => figures.map((round) => round[CPU]));
  console.log(`${100 * share} % are read elsewhere`);
  printColumns({
    Gossip: { ...medians(rounds[0]), "CPU time, over the other's": pairedRatio(ourCpu, theirCpu) },
    [flags.with ?? "resumable-stream"]: medians(rounds[1]),
  });
}
