// `gossip redis copy` between two clusters. test/engines/redis-copy.test.ts copies from and to a real Redis.

import { expect, test } from "vitest";
import { gossip } from "../../support/command.js";
import { startRedisServers } from "../../support/redis/servers.js";

const ITEMS = Array.from({ length: 500 }, (_, index) => index);

/** Runs the writes at one cluster, and copies its keys to another. Returns a client of each. */
async function copied(writes) {
  const both = [await startRedisServers(1), await startRedisServers(1)];
  await both[0].client.pipeline(writes);
  const urls = both.map(({ addresses }) => `redis://${addresses[0]}`);
  expect(await gossip(["redis", "copy", ...urls])).toMatchObject({ code: 0, stderr: "" });
  return both.map(({ client }) => client);
}

test("a copy has every type, lifetime and database, also for collections of several pages", async () => {
  const [from, to] = await copied([
    ["SET", "\xff", "\xfe", "EX", 3_600],
    ["RPUSH", "list", ...ITEMS],
    ["SADD", "set", ...ITEMS],
    ["HSET", "hash", ...ITEMS],
    ["ZADD", "zset", ...ITEMS],
    "HEXPIRE hash 3600 FIELDS 2 0 498",
    "EXPIRE list 3600",
    "SELECT 3",
    "SET session ada",
    "SELECT 0",
  ]);
  const reads = [
    ["GET", "\xff"],
    ["PERSIST", "\xff"],
    "LRANGE list 0 -1",
    "PERSIST list",
    "SORT set",
    ["HMGET", "hash", ...ITEMS],
    "HPERSIST hash FIELDS 3 0 2 498",
    "PERSIST hash",
    "ZRANGE zset 0 -1 WITHSCORES",
    "SELECT 3",
    "GET session",
  ];
  expect(await to.pipeline(reads)).toEqual(await from.pipeline(reads));
});

test("with --overwrite, a collection replaces that of the target", async () => {
  const both = [await startRedisServers(1), await startRedisServers(1)];
  await both[0].client.pipeline(["RPUSH list new"]);
  await both[1].client.pipeline(["RPUSH list old"]);
  const urls = both.map(({ addresses }) => `redis://${addresses[0]}`);
  expect(await gossip(["redis", "copy", ...urls, "--overwrite"])).toMatchObject({ code: 0 });
  expect(await both[1].client.pipeline(["LRANGE list 0 -1"])).toEqual([["*", "$new"]]);
});

test("a copied stream has its counters, groups and consumers, and the delivery counts and idle times of its pending entries", async () => {
  const [from, to] = await copied([
    ...[1, 2, 3].map((time) => `XADD s ${time}-0 item ${time}`),
    "XDEL s 3-0",
    "XGROUP CREATE s crew 0",
    "XGROUP CREATECONSUMER s crew idle",
    "XREADGROUP GROUP crew ada STREAMS s >",
    "XCLAIM s crew bob 0 2-0 IDLE 3600000 RETRYCOUNT 5",
  ]);
  const reads = ["XINFO STREAM s", "XINFO GROUPS s", "XPENDING s crew"];
  expect(await to.pipeline(reads)).toEqual(await from.pipeline(reads));
  const [longIdle] = await to.pipeline(["XPENDING s crew IDLE 3600000 - + 10"]);
  expect(longIdle).toEqual(["*", ["*", "$2-0", "$bob", expect.any(String), ":5"]]);
});
