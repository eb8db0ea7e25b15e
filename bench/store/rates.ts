// The speed of single calls, beside Redis or another build.

import { setTimeout as sleep } from "node:timers/promises";
import { Redis } from "ioredis";
import type { Child } from "../../test/support/child.js";
import { callAll } from "../../test/support/process-cluster.js";
import { startBroker } from "../messages/brokers.js";
import { checkoutOf } from "../support/builds.js";
import { newFolder } from "../support/folder.js";
import type { Figures } from "../support/report.js";
import { median } from "../support/statistics.js";
import { inTurns, pairedRatio } from "../support/turns.js";
import { warmUp } from "../support/warm-up.js";
import { startCluster } from "./cluster.js";

const ROUNDS = { measured: 7, ms: 600 };
/** Many short turns, because a shared host changes its speed within a second. */
const SHORT_ROUNDS = { measured: 200, ms: 50 };
const KEYS = 100_000;
const CACHED_KEYS = 1_000;

type Workload = readonly [caller: Child, kind: string, inFlight: number, keys: number];

/** Calls a second. The workloads take turns, so that a slow moment of the machine hits them alike. */
async function rates<Name extends string>(
  workloads: Record<Name, Workload>,
): Promise<Record<Name, number>> {
  const all = Object.entries<Workload>(workloads);
  const rateOf = ([caller, ...load]: Workload) => caller.call<number>("rate", ...load, ROUNDS.ms);
  const runRounds = (count: number) => inTurns(all, count, ([, workload]) => rateOf(workload));
  await warmUp(async () => (await runRounds(1)).flat());
  const rounds = await runRounds(ROUNDS.measured);
  const medians = all.map(([name], index) => [name, median(rounds[index])]);
  return Object.fromEntries(medians);
}

/** Starts a primary and its replica. With `appendonly`, both sync their files each second. */
async function startRedis(
  appendonly: "yes" | "no",
): Promise<{ address?: string } & AsyncDisposable> {
  const [primary, replica] = [await startBroker("redis"), await startBroker("redis")];
  const admins = [replica, primary].map((each) => new Redis(`redis://${each?.address}`));
  await admins[1].config("SET", "repl-diskless-sync-delay", 0);
  await admins[0].call("REPLICAOF", ...(primary?.address.split(":") ?? []));
  while (!(await admins[0].info()).includes("master_link_status:up")) await sleep(100);
  for (const admin of admins) {
    await admin.config("SET", "appendonly", appendonly, "appendfsync", "everysec");
    admin.disconnect();
  }
  const stop = async (): Promise<void> => {
    for (const each of [primary, replica]) await each?.server.stop();
  };
  return { address: primary?.address, [Symbol.asyncDispose]: stop };
}

export async function rateFigures(): Promise<Figures> {
  await using redis = await startRedis("no");
  await using durableRedis = await startRedis("yes");
  await using cluster = await startCluster(() => ({ dataDir: newFolder() }));
  const { caller } = cluster;
  await caller.call("connect", redis.address, durableRedis.address);
  await caller.call("fill", KEYS, ["set", "journalSet", "durableRedisSet", "redisSet"]);
  const rate = await rates({
    redisGet: [caller, "redisGet", 64, KEYS],
    get: [caller, "get", 64, KEYS],
    set: [caller, "set", 64, KEYS],
    journalSet: [caller, "journalSet", 64, KEYS],
    redisSet: [caller, "redisSet", 64, KEYS],
    durableRedisSet: [caller, "durableRedisSet", 64, KEYS],
    request: [caller, "request", 1, KEYS],
    loneGet: [caller, "get", 1, KEYS],
    loneSet: [caller, "set", 1, KEYS],
  });
  return {
    "gets a second": rate.get,
    "the same for Redis's GET": rate.redisGet,
    "gets, over Redis's GET": rate.get / rate.redisGet,
    "sets a second": rate.set,
    "the same for SET with WAIT 1": rate.redisSet,
    "sets, over SET with WAIT 1": rate.set / rate.redisSet,
    "sets with a journal, over those without": rate.journalSet / rate.set,
    "sets with a journal, over SET with WAIT 1 and appendfsync everysec":
      rate.journalSet / rate.durableRedisSet,
    "time of a lone get, over a plain request": rate.request / rate.loneGet,
    "time of a lone set, over a plain request": rate.request / rate.loneSet,
  };
}

/** Repeated gets, beside the client-side cache of node-redis. */
export async function cachedFigures(): Promise<Figures> {
  await using redis = await startRedis("no");
  await using cluster = await startCluster();
  const { caller } = cluster;
  await caller.call("connect", redis.address, redis.address);
  // Its cached gets never yield to the event loop, which would stall a peer in the same process.
  const [client] = cluster.fork(1);
  await client.call("connectWithCache", redis.address);
  await caller.call("fill", CACHED_KEYS, ["set", "redisSet"]);
  const rate = await rates({
    get: [caller, "get", 64, CACHED_KEYS],
    redisGet: [client, "cachedRedisGet", 64, CACHED_KEYS],
  });
  return {
    "repeated gets a second": rate.get,
    "the same for node-redis with its cache": rate.redisGet,
    "repeated gets, over node-redis": rate.get / rate.redisGet,
    "share of node-redis's gets that hit its cache": await client.call<number>("redisHitRate"),
  };
}

/** Gets and sets with 64 in flight, beside another build. */
export async function buildFigures(build: string): Promise<Figures> {
  const library = `${await checkoutOf(build)}/dist/index.js`;
  // The clusters start together, so that neither has more time to balance its shards.
  const clusters = await Promise.all([startCluster(), startCluster(undefined, library)]);
  await using ours = clusters[0];
  await using theirs = clusters[1];
  const callers = [ours.caller, theirs.caller];
  await callAll(callers, "fill", KEYS, ["set"]);
  const figures: Record<string, number> = {};
  for (const kind of ["get", "set"]) {
    const rateOf = (caller: Child) => caller.call<number>("rate", kind, 64, KEYS, SHORT_ROUNDS.ms);
    await warmUp(() => callAll(callers, "rate", kind, 64, KEYS, 2 * ROUNDS.ms));
    const [own, other] = await inTurns(callers, SHORT_ROUNDS.measured, rateOf);
    figures[`${kind}s a second`] = median(own);
    figures[`${kind}s, over the other build`] = pairedRatio(own, other);
  }
  return figures;
}
