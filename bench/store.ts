// A store with three holders and one caller, beside Redis with one replica. Values have 200 bytes. Needs redis-server.
//   --only rates   leaves out the million keys and the lone journal

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { Redis } from "ioredis";
import { median } from "../src/simulator/experiments/statistics.js";
import { type Child, fork } from "../test/support/child.js";
import { startBroker } from "./messages/brokers.js";
import { journalFigures } from "./store/journal.js";
import { printColumns } from "./support/report.js";

const ROUNDS = 7;
const KEYS = 100_000;

const { values: flags } = parseArgs({ options: { only: { type: "string" } } });
const start = (): Child =>
  fork(new URL("store/member.ts", import.meta.url), [], { execArgv: ["--expose-gc"] });

const folder = mkdtempSync(join(tmpdir(), "gossip-store-"));
process.once("exit", () => rmSync(folder, { recursive: true, force: true }));
const newDataDir = (): string => mkdtempSync(join(folder, "holder-"));

const [caller, ...holders] = [0, 1, 2, 3].map(() => start()) as [Child, Child, Child, Child];
const seed = await holders[0].call("start", [], true, newDataDir());
for (const member of holders.slice(1)) await member.call("start", [seed], true, newDataDir());
await caller.call("start", [seed], false);

const servers: (Child | undefined)[] = [];

/** Starts a primary and its replica. With `appendonly`, both sync their files each second. */
async function startRedis(appendonly: "yes" | "no"): Promise<string | undefined> {
  const [primary, replica] = [await startBroker("redis"), await startBroker("redis")];
  const admins = [replica, primary].map((each) => new Redis(`redis://${each?.address}`));
  await admins[0].call("REPLICAOF", ...(primary?.address.split(":") ?? []));
  while (!(await admins[0].info()).includes("master_link_status:up")) await sleep(100);
  for (const admin of admins) {
    await admin.config("SET", "appendonly", appendonly, "appendfsync", "everysec");
    admin.disconnect();
  }
  servers.push(primary?.server, replica?.server);
  return primary?.address;
}

await caller.call("connect", ...(await Promise.all([startRedis("no"), startRedis("yes")])));

const callAll = <Result>(name: string): Promise<Result[]> =>
  Promise.all(holders.map((each) => each.call<Result>(name)));
const residentBytes = async (): Promise<number> =>
  (await callAll<number>("residentBytes")).reduce((a, b) => a + b);

/** Calls a second of each kind. The kinds take turns, so that a slow moment of the machine hits them alike. */
async function rates(kinds: readonly string[], inFlight: number, keys: number): Promise<number[]> {
  const rounds: number[][] = [];
  for (let round = 0; round <= ROUNDS; round += 1) {
    const row: number[] = [];
    for (const kind of kinds) row.push(await caller.call("rate", kind, inFlight, keys, 600));
    if (round > 0) rounds.push(row);
  }
  return kinds.map((_, index) => median(rounds.map((row) => row[index] ?? 0)));
}

await caller.call("fill", KEYS, ["journalSet", "durableRedisSet", "redisSet"]);
const emptyBytes = await residentBytes();
await caller.call("fill", KEYS, ["set"]);
const smallBytes = (await residentBytes()) - emptyBytes;
const [get = 0, redisGet = 0, set = 0, redisSet = 0, journalSet = 0, durableRedisSet = 0] =
  await rates(["get", "redisGet", "set", "redisSet", "journalSet", "durableRedisSet"], 64, KEYS);
const [request = 0, oneGet = 0, oneSet = 0] = await rates(["request", "get", "set"], 1, KEYS);
printColumns({
  "100,000 keys": {
    "gets a second, 64 in flight": get,
    "over Redis's GET": get / redisGet,
    "sets a second, 64 in flight": set,
    "over SET with WAIT 1": set / redisSet,
    "sets a second with a journal": journalSet,
    "over sets without one": journalSet / set,
    "over SET with WAIT 1 and appendfsync everysec": journalSet / durableRedisSet,
    "time of one get, over a plain request": request / oneGet,
    "time of one set, over a plain request": request / oneSet,
  },
});

if (flags.only !== "rates") {
  await caller.call("fill", 10 * KEYS, ["set"]);
  const largeBytes = (await residentBytes()) - emptyBytes;
  const [largeRequest = 0, largeGet = 0, largeSet = 0] = await rates(
    ["request", "get", "set"],
    1,
    10 * KEYS,
  );
  await callAll("lateMs");
  const killedAtMs = performance.now();
  await holders.pop()?.stop();
  await caller.call("rebuilt", 2);
  printColumns({
    "a million keys": {
      "bytes of an entry in one copy, beyond key and value": largeBytes / 2 / (10 * KEYS) - 211,
      "memory, over that of 100,000": largeBytes / smallBytes,
      "time of one get, over that with 100,000": largeRequest / largeGet / (request / oneGet),
      "time of one set, over that with 100,000": largeRequest / largeSet / (request / oneSet),
      "kill -9 until the copies are rebuilt, ms": performance.now() - killedAtMs,
      "event loop delay meanwhile at p99, ms": Math.max(...(await callAll<number>("lateMs"))),
    },
  });
}
for (const child of [caller, ...holders, ...servers]) await child?.stop();

if (flags.only !== "rates") {
  printColumns({
    "a journal of 50,000 entries": await journalFigures(start, folder, 50_000),
    "of 500,000": await journalFigures(start, folder, 500_000),
  });
}
