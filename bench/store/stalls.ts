// What a member that stands still costs the others. A call that fails ends the benchmark.

import { setTimeout as sleep } from "node:timers/promises";
import type { PeerOptions } from "gossip";
import type { Child } from "../../test/support/child.js";
import type { Figures } from "../support/report.js";
import { startCluster } from "./cluster.js";

const KEYS = 1_001;
const CALLS_A_SECOND = 100;
const QUEUED = { writes: 20_000, bytes: 5_000 };

async function longestMs(members: readonly Child[], seconds: number): Promise<number> {
  const calls = members.map((each) =>
    each.call<number>("longestMs", ["get", "set"], KEYS, seconds * CALLS_A_SECOND),
  );
  return Math.max(...(await Promise.all(calls)));
}

/** The time includes the blocked holder's return. */
async function besideBlockedHolder(options: Partial<PeerOptions>): Promise<number> {
  await using cluster = await startCluster(() => options);
  const [blocked, ...healthy] = cluster.holders;
  await longestMs(cluster.holders, 3);
  await blocked.call("block", 30_000);
  return await longestMs(healthy, 33);
}

async function besideReader(signal: NodeJS.Signals): Promise<number> {
  await using cluster = await startCluster();
  const { caller, holders } = cluster;
  await holders[0].call("fill", KEYS, ["set"]);
  await caller.call("rate", "get", 1, 20, 2_000);
  caller.kill(signal);
  return await holders[0].call("longestMs", ["set"], 20, 20);
}

async function movesWhileThrottled(): Promise<number> {
  await using cluster = await startCluster();
  const { caller, holders } = cluster;
  await longestMs(holders, 3);
  const before = await caller.call<string[]>("claims");
  const calls = longestMs(holders, 20);
  for (let left = 200; left > 0; left -= 1) {
    for (const holder of holders) holder.kill("SIGSTOP");
    await sleep(70);
    for (const holder of holders) holder.kill("SIGCONT");
    await sleep(30);
  }
  await calls;
  const after = await caller.call<string[]>("claims");
  return after.filter((claim, shard) => claim !== before[shard]).length;
}

async function queuedBytes(): Promise<number> {
  await using cluster = await startCluster();
  for (const holder of cluster.holders) holder.kill("SIGSTOP");
  return await cluster.caller.call("queue", QUEUED.writes, QUEUED.bytes);
}

export async function stallFigures(): Promise<Figures> {
  return {
    "longest call while another holder blocks for 30 s, ms": await besideBlockedHolder({}),
    'the same with detector: "worker", ms': await besideBlockedHolder({ detector: "worker" }),
    "longest write to a key that a paused member has cached, ms": await besideReader("SIGSTOP"),
    "the same for a killed member, ms": await besideReader("SIGKILL"),
    "shards that move while all holders stop for 70 ms of each 100": await movesWhileThrottled(),
    "memory of 20,000 writes of 5 kB that wait for paused holders, MB": (await queuedBytes()) / 1e6,
  };
}
