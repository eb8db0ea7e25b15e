// The speed of single calls, beside Redis and release 0.3.0.

import { setTimeout as sleep } from "node:timers/promises";
import { Redis } from "ioredis";
import { median } from "../../src/verification/experiments/statistics.js";
import type { Child } from "../../test/support/child.js";
import { startBroker } from "../messages/brokers.js";
import { checkoutOf } from "../support/builds.js";
import type { Figures } from "../support/report.js";
import { inTurns, pairedRatio } from "../support/turns.js";
import { newDataDir, olderRelease, startCluster } from "./cluster.js";

const ROUNDS = { warmUp: 3, measured: 7, ms: 600 };
const SHORT_ROUNDS = { warmUp: 6, measured: 16, ms: 200 };
const KEYS = 100_000;

type Workload = readonly [caller: Child, kind: string, inFlight: number, keys: number];

/** Calls a second. The workloads take turns, so that a slow moment of the machine hits them alike. */
async function rates<Name extends string>(
  workloads: Record<Name, Workload>,
): Promise<Record<Name, number>> {
  const all = Object.entries<Workload>(workloads);
  const rounds: number[][] = all.map(() => []);
  for (let round = 0; round < ROUNDS.warmUp + ROUNDS.measured; round += 1)
    for (const [index, [, [caller, ...load]]] of all.entries())
      rounds[index].push(await caller.call("rate", ...load, ROUNDS.ms));
  const medians = all.map(([name], index) => [name, median(rounds[index].slice(ROUNDS.warmUp))]);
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
  await using older = await startCluster(undefined, await olderRelease());
  await using cluster = await startCluster(() => ({ dataDir: newDataDir() }));
  const { caller } = cluster;
  await caller.call("connect", redis.address, durableRedis.address);
  await caller.call("fill", KEYS, ["set", "journalSet", "durableRedisSet", "redisSet"]);
  await older.caller.call("fill", KEYS, ["set", "set"]);
  const rate = await rates({
    repeatedGet: [caller, "get", 64, 1_000],
    redisGet: [caller, "redisGet", 64, KEYS],
    get: [caller, "get", 64, KEYS],
    olderGet: [older.caller, "get", 64, KEYS],
    olderSet: [older.caller, "set", 64, KEYS],
    set: [caller, "set", 64, KEYS],
    journalSet: [caller, "journalSet", 64, KEYS],
    redisSet: [caller, "redisSet", 64, KEYS],
    durableRedisSet: [caller, "durableRedisSet", 64, KEYS],
    request: [caller, "request", 1, KEYS],
    loneGet: [caller, "get", 1, KEYS],
    loneSet: [caller, "set", 1, KEYS],
  });
  return {
    "repeated gets of 1,000 keys a second": rate.repeatedGet,
    "repeated gets, over Redis's GET": rate.repeatedGet / rate.redisGet,
    "gets a second": rate.get,
    "gets, over Redis's GET": rate.get / rate.redisGet,
    "gets, over release 0.3.0": rate.get / rate.olderGet,
    "sets a second": rate.set,
    "sets, over SET with WAIT 1": rate.set / rate.redisSet,
    "sets, over release 0.3.0": rate.set / rate.olderSet,
    "sets with a journal, over those without": rate.journalSet / rate.set,
    "sets with a journal, over SET with WAIT 1 and appendfsync everysec":
      rate.journalSet / rate.durableRedisSet,
    "time of a lone get, over a plain request": rate.request / rate.loneGet,
    "time of a lone set, over a plain request": rate.request / rate.loneSet,
  };
}

/** Gets and sets with 64 in flight, beside another build. */
export async function buildFigures(build: string): Promise<Figures> {
  await using ours = await startCluster();
  await using theirs = await startCluster(undefined, `${await checkoutOf(build)}/dist/index.js`);
  const callers = [ours.caller, theirs.caller];
  await Promise.all(callers.map((caller) => caller.call("fill", KEYS, ["set"])));
  const figures: Record<string, number> = {};
  for (const kind of ["get", "set"]) {
    const rateOf = (caller: Child) => caller.call<number>("rate", kind, 64, KEYS, SHORT_ROUNDS.ms);
    await inTurns(callers, SHORT_ROUNDS.warmUp, rateOf);
    const [own, other] = await inTurns(callers, SHORT_ROUNDS.measured, rateOf);
    figures[`${kind}s a second`] = median(own);
    figures[`${kind}s, over the other build`] = pairedRatio(own, other);
  }
  return figures;
}
