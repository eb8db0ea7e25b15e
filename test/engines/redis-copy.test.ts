// `gossip redis copy` between a real redis-server and the Redis port.

import { expect, onTestFinished, test } from "vitest";
import { startBroker } from "../../bench/messages/brokers.js";
import { gossip } from "../support/command.js";
import { connectTo, startRedisServers } from "../support/redis/servers.js";

const MEMBERS = Array.from({ length: 500 }, (_, index) => index);
const WRITES = [
  ["SET", "\xff\x00", "\xfe"],
  ["SET", "large", "x".repeat(100_000), "EX", 3_600],
  ["RPUSH", "list", ...MEMBERS],
  ["ZADD", "zset", "-inf", "low", ...MEMBERS],
  "HSET hash a 1",
  "SADD set 1 2",
  "XADD stream 1-1 a 1",
  "XADD stream 2-1 a 2",
  "XDEL stream 2-1",
  "XGROUP CREATE stream crew 0",
  "XREADGROUP GROUP crew one STREAMS stream >",
  "SELECT 3",
  "SET session ada EX 3600",
  "SELECT 0",
];
const READS = [
  ["GET", "\xff\x00"],
  "GET large",
  "EXPIRE large 7200 XX",
  "LRANGE list 0 -1",
  "ZRANGE zset 0 -1 WITHSCORES",
  "HGETALL hash",
  "SMEMBERS set",
  "XRANGE stream - +",
  "XPENDING stream crew",
  "XINFO GROUPS stream",
  "XADD stream 2-* a 3",
  "SELECT 3",
  "PERSIST session",
];

async function startRedis() {
  const { server, address } = await startBroker("redis");
  onTestFinished(() => server[Symbol.asyncDispose]());
  return { address, client: await connectTo(address) };
}

function copy(from, to, ...flags) {
  return gossip(["redis", "copy", `redis://${from}`, `redis://${to}`, ...flags]);
}

test("every type and database is copied to an agent and back", async () => {
  const [first, last, ours] = await Promise.all([startRedis(), startRedis(), startRedisServers(1)]);
  await first.client.pipeline(WRITES);
  expect(await copy(first.address, ours.addresses[0])).toMatchObject({ code: 0 });
  expect(await copy(ours.addresses[0], last.address)).toMatchObject({ stdout: "copied 8 keys\n" });
  expect(await last.client.pipeline(READS)).toEqual(await first.client.pipeline(READS));
});

test("an existing key is named and kept, unless --overwrite is given", async () => {
  const [from, to] = await Promise.all([startRedis(), startRedis()]);
  await from.client.pipeline(["SET a new", "RPUSH b new"]);
  await to.client.call("MSET", "a", "old", "b", "old");
  const refused = await copy(from.address, to.address);
  expect(refused).toMatchObject({ code: 1, stdout: expect.stringMatching(/: a: .*\n.*: b: /) });
  expect(await to.client.call("MGET", "a", "b")).toEqual(["*", "$old", "$old"]);
  expect(await copy(from.address, to.address, "--overwrite")).toMatchObject({ code: 0 });
  expect(await to.client.pipeline(["GET a", "LPOP b"])).toEqual(["$new", "$new"]);
});

test("a copy between two agents of one cluster is refused", async () => {
  const { addresses } = await startRedisServers(2);
  expect(await copy(...addresses, "--overwrite")).toMatchObject({ code: 2 });
});
