// What entries of mixed sizes cost one member that holds a whole store.

import type { Child } from "../../test/support/child.js";
import { startBroker } from "../messages/brokers.js";
import { checkoutOf } from "../support/builds.js";
import type { Figures } from "../support/report.js";
import { median } from "../support/statistics.js";
import { newCluster } from "./cluster.js";

const RELEASE_0_3_0 = "3c2cf074";
const KEYS = 500_000;
/** The first write of each key, and five more. */
const WRITES = 6;

async function collectionMs(member: Child): Promise<number> {
  const timesMs: number[] = [];
  while (timesMs.length < 7) timesMs.push(await member.call("collectionMs"));
  return median(timesMs);
}

async function redisGrowth(): Promise<number> {
  const broker = await startBroker("redis");
  await using _server = broker?.server;
  await using clients = newCluster();
  const [client] = clients.fork(1);
  await client.call("connect", broker?.address, broker?.address);
  const before = await client.call<number>("redisBytes");
  await client.call("fill", KEYS, Array(WRITES).fill("mixedRedisSet"));
  return (await client.call<number>("redisBytes")) - before;
}

export async function memoryFigures(): Promise<Figures> {
  await using ours = newCluster();
  await using theirs = newCluster(`${await checkoutOf(RELEASE_0_3_0)}/dist/index.js`);
  const [member, older] = await Promise.all([ours.add(true), theirs.add(true)]);
  const before = await member.call<number>("residentBytes");
  const [redisBytes] = await Promise.all([
    redisGrowth(),
    member.call("fill", KEYS, Array(WRITES).fill("mixedSet")),
    older.call("fill", KEYS, ["mixedSet"]),
  ]);
  const counted = await member.call<number>("countedBytes");
  const peak = await member.call<number>("peakBytes");
  return {
    "counted bytes, MB": counted / 1e6,
    "peak growth of resident memory, over the counted bytes": (peak - before) / counted,
    "final growth of Redis, over the same bytes": redisBytes / counted,
    "CPU time of a full collection, over release 0.3.0":
      (await collectionMs(member)) / (await collectionMs(older)),
  };
}
