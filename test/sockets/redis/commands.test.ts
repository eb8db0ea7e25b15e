// Replies that depend on how Redis keeps its values, and that libraries rely on.

import { expect, test } from "vitest";
import { startRedisServers } from "../../support/redis/servers.js";

const range = (length) => Array.from({ length }, (_, index) => index);

test("SSCAN returns a set of 129 strings in steps, and as many integers at once", async () => {
  const { client } = await startRedisServers(1);
  await client.call("SADD", "integers", ...range(129));
  await client.call("SADD", "strings", ...range(129).map((index) => `job:${index}`));
  const step = async (key, from) => {
    const [, cursor, [, ...members]] = await client.call("SSCAN", key, from, "COUNT", 100);
    return { cursor: cursor.slice(1), members };
  };
  const first = await step("strings", 0);
  const second = await step("strings", first.cursor);
  expect([first.members.length, second.members.length, second.cursor]).toEqual([100, 29, "0"]);
  expect(new Set([...first.members, ...second.members]).size).toBe(129);
  expect((await step("integers", 0)).members).toHaveLength(129);
});

test("an approximate XTRIM removes only whole nodes, even after an exact XTRIM has split a node", async () => {
  const { client } = await startRedisServers(1);
  await client.pipeline(range(1_000).map((index) => `XADD s * item ${index}`));
  const trims = ["XTRIM s MAXLEN 555", "XTRIM s MAXLEN ~ 444", "XTRIM s MAXLEN ~ 400"];
  expect(await client.pipeline(trims)).toEqual([":445", ":55", ":100"]);
});

test("a large sorted set keeps its scores and ranks after ZUNIONSTORE and a range removal in one pipeline", async () => {
  const { client } = await startRedisServers(1);
  await client.call("ZADD", "a", ...range(2_000).flatMap((score) => [score, `m${score}`]));
  const changes = ["ZUNIONSTORE b 1 a", "ZREMRANGEBYSCORE b 10 1009"];
  const reads = ["ZRANK b m1010", "ZSCORE b m9", "ZSCORE b m10", "ZADD b 5 m1009 6 m1999"];
  const replies = await client.pipeline([...changes, ...reads]);
  expect(replies).toEqual([":2000", ":1000", ":10", "$9", "_$", ":1"]);
});

test("SORT without a pattern to sort by lists a small set of integers in rising order", async () => {
  const { client } = await startRedisServers(1);
  await client.call("SADD", "ids", 30, 4, 200);
  expect(await client.call("SORT", "ids", "BY", "nosort")).toEqual(["*", "$4", "$30", "$200"]);
});

test("generated scripts do not displace a script that is run by its digest", async () => {
  const { client } = await startRedisServers(1);
  const sha = (await client.call("SCRIPT", "LOAD", "return 1")).slice(1);
  const comment = "x".repeat(2_000_000);
  for (const index of range(40)) await client.call("EVAL", `return ${index} --${comment}`, 0);
  expect(await client.call("EVALSHA", sha, 0)).toBe(":1");
});

test("the thresholds of CONFIG SET change encodings and approximate trims at every agent", async () => {
  const { client, connect } = await startRedisServers(2);
  const other = await connect(1);
  await other.pipeline(["CONFIG SET zset-max-ziplist-entries 1 stream-node-max-entries 2"]);
  await client.pipeline(["ZADD z 1 a 2 b", ...range(5).map(() => "XADD s * a b")]);
  expect(
    await client.pipeline([
      "CONFIG GET zset-max-listpack-e*",
      "OBJECT ENCODING z",
      "XTRIM s MAXLEN ~ 2",
    ]),
  ).toEqual([["*", "$zset-max-listpack-entries", "$1"], "$skiplist", ":2"]);
});

test("CONFIG SET accepts a fixed setting's present value, and otherwise changes nothing", async () => {
  const { client } = await startRedisServers(1);
  expect(
    await client.pipeline([
      "CONFIG SET appendonly no",
      "CONFIG SET list-compress-depth 1 appendonly yes",
      "CONFIG SET list-compress-depth -1",
      "CONFIG SET list-compress-depth 1 LIST-compress-depth 2",
      "CONFIG GET list-compress-depth",
    ]),
  ).toEqual([
    "+OK",
    expect.stringContaining("refuses CONFIG SET of appendonly"),
    expect.stringContaining("refuses"),
    "-ERR CONFIG SET failed (possibly related to argument 'LIST-compress-depth') - duplicate parameter",
    ["*", "$list-compress-depth", "$0"],
  ]);
});

test.each([
  ["return redis.status_reply(1)", /^-ERR wrong number or type of arguments$/],
  ["return server.call('ping').ok .. server.REDIS_VERSION_NUM", /^\$PONG459268$/],
  ["redis.log(4, 'a')", /^-ERR Invalid debug level/],
  ["return redis.log(redis.LOG_WARNING, {}, nil)", /^_/],
  ["return redis.sha1hex(redis.call('GET', 'absent'))", /^\$da39a3ee/],
])("the script `%s` gets Redis's reply", async (source, reply) => {
  const { client } = await startRedisServers(1);
  expect(await client.call("EVAL", source, 0)).toMatch(reply);
});
