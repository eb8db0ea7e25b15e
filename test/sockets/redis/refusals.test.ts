// What the Redis port refuses. test/engines/redis-protocol.test.ts compares everything else with a real Redis.

import { expect, test } from "vitest";
import { startRedisServers } from "../../support/redis/servers.js";

const REFUSED = expect.stringMatching(/^-.*gossip refuses/);
const LARGE = "x".repeat(2 ** 20 + 1);
const HALF = "x".repeat(600_000);

test("an unsupported command gets an error that suggests an alternative, and is logged once", async () => {
  const { client, logger } = await startRedisServers(1);
  expect(
    await client.pipeline(["BLPOP jobs 0", "blpop jobs 0", "CLIENT SETINFO a b", "PING"]),
  ).toEqual([
    expect.stringMatching(/^-ERR unknown command 'BLPOP'.*job queue in a database/),
    REFUSED,
    expect.stringMatching(/^-ERR unknown subcommand/),
    "+PONG",
  ]);
  expect(logger.messages.filter((text) => text.startsWith("redis:"))).toEqual([
    expect.stringContaining("refused BLPOP"),
  ]);
});

test.each([
  ["touches a second key", "redis.call('INCR', 'b')"],
  ["catches the refusal of a second key", "pcall(redis.call, 'INCR', 'b') return 1"],
  ["touches its key in another database", "redis.call('SELECT', 1) redis.call('GET', 'a')"],
  ["publishes", "redis.pcall('PUBLISH', 'news', 'a')"],
  ["asks for RESP3", "redis.setresp(3)"],
  ["prints 64 bits in hexadecimal", "return string.format('%x', 2^40)"],
  ["packs 64 bits", "return struct.pack('>i8', 2^40)"],
  ["repeats a string without end", "return string.rep('', 2e9)"],
  ["returns a table that contains itself", "local t = {} t[1] = t return t"],
  ["never ends, and catches errors", "while true do pcall(function() while true do end end) end"],
  ["searches a pattern without end", "return string.find(string.rep('a', 5000), '.-.-.-.-b')"],
  ["runs out of memory", "return pcall(string.rep, string.rep('x', 2^20), 100)"],
  ["overflows the engine's stack", "return string.find(('a'):rep(3e5), ('a?'):rep(3e5))"],
  ["writes a value of over 1 MiB", "redis.call('SET', 'a', string.rep('x', 2^21))"],
])("a script that %s is refused whole, and the next script runs", async (_, source) => {
  const { client } = await startRedisServers(1);
  const count = "redis.call('INCR', KEYS[1])";
  const scripts = [`${count} ${source}`, `return ${count}`].map((each) => ["EVAL", each, 1, "a"]);
  expect(await client.pipeline([...scripts, "EXISTS b"])).toEqual([REFUSED, ":1", ":0"]);
});

test("a script that timed out is refused for a while, so repeating it blocks the agent only once", async () => {
  const { client } = await startRedisServers(1);
  const flood = Array.from({ length: 1_000 }, () => ["EVAL", "while true do end", 1, "a"]);
  expect(await client.pipeline(flood)).toEqual(flood.map(() => REFUSED));
});

test("a script may access a single key even if it declares other keys, or none", async () => {
  const { client } = await startRedisServers(1);
  const replies = await client.pipeline([
    ["EVAL", "return redis.call('INCR', KEYS[2])", 2, "a", "b"],
    ["EVAL", "return redis.call('INCR', ARGV[1])", 0, "b"],
    ["EVAL", "return redis.call('INCR', KEYS[1] .. 'b')", 1, ""],
  ]);
  expect(replies).toEqual([":1", ":2", ":3"]);
});

test.each([
  ["writes a second key", ["WATCH a", "MULTI", "INCR a", "INCR b"]],
  ["watches a second key", ["WATCH a b", "MULTI", "INCR a"]],
  ["lists all keys", ["WATCH a", "MULTI", "INCR a", "DBSIZE"]],
  [
    "has a refused script",
    ["WATCH a", "MULTI", "INCR a", ["EVAL", "redis.call('INCR', 'b')", 1, "a"]],
  ],
])("a transaction under WATCH that %s is refused whole", async (_, commands) => {
  const { client } = await startRedisServers(1);
  const replies = await client.pipeline([...commands, "EXEC", "EXISTS a b"]);
  expect(replies.slice(-2)).toEqual([REFUSED, ":0"]);
});

test.each([
  ["a second key", ["SET a 1", ["EVAL", "redis.call('DEL', 'b', 'c')", 1, "b"]]],
  ["SELECT", ["SELECT 1", "SET b 1", "ZRANGE b - + BYLEX"]],
])("a transaction with %s and a refused command changes nothing", async (_, commands) => {
  const { client } = await startRedisServers(1);
  const replies = await client.pipeline(["SET a 0", "MULTI", ...commands, "EXEC", "GET a"]);
  expect(replies.slice(-2)).toEqual([REFUSED, "$0"]);
});

test("after a refusal, a transaction does not flush the database that it had left", async () => {
  const { client } = await startRedisServers(1);
  const refused = ["EVAL", "redis.call('DEL', 'b', 'c')", 1, "b"];
  const commands = ["MULTI", "SELECT 1", refused, "FLUSHDB", "SET a 1", "EXEC"];
  const replies = await client.pipeline(["SET a 0", ...commands, "GET a"]);
  expect(replies.slice(-2)).toEqual([["*", REFUSED, REFUSED, REFUSED, REFUSED], "$0"]);
});

test("a transaction with a refused script changes nothing, although its other script has run before", async () => {
  const { client } = await startRedisServers(1);
  const count = ["EVAL", "return redis.call('INCR', KEYS[1])", 1, "a"];
  const refused = ["EVAL", "redis.call('DEL', 'b', 'c')", 2, "b", "c"];
  await client.call(...count);
  const replies = await client.pipeline(["MULTI", count, refused, "INCR d", "EXEC", "MGET a d"]);
  expect(replies.slice(-2)).toEqual([REFUSED, ["*", "$1", "_$"]]);
});

test("a transaction publishes nothing if one of its writes has failed", async () => {
  const { client } = await startRedisServers(1, { store: { maxBytes: 1_000 } });
  const commands = ["MULTI", "SET a 1", ["SET", "b", HALF], "PUBLISH changed b", "EXEC"];
  const full = expect.stringMatching(/^-OOM/);
  expect((await client.pipeline(commands))[4]).toEqual(["*", "+OK", full, full]);
});

test("a value of 1 MiB fits, and a larger one refuses its whole command or transaction", async () => {
  const { client } = await startRedisServers(1);
  const replies = await client.pipeline([
    ["SET", "fits", '"'.repeat(2 ** 20)],
    ["MSET", "a", 1, "b", LARGE],
    ...["MULTI", "SET a 1", ["SET", "b", LARGE], "EXEC", "EXISTS a b fits"],
  ]);
  const aborted = expect.stringMatching(/^-EXECABORT/);
  expect(replies).toEqual(["+OK", REFUSED, "+OK", "+QUEUED", REFUSED, aborted, ":1"]);
});

test("a refused write does not change the agent's cached copy of a large collection", async () => {
  const { client } = await startRedisServers(1);
  await client.call("SADD", "set", HALF);
  expect(await client.call("SADD", "set", `${HALF}y`)).toEqual(REFUSED);
  expect(await client.call("SCARD", "set")).toBe(":1");
});

test("only the write that takes a collection past 1 MiB is refused, and a large collection is logged once", async () => {
  const { client, logger } = await startRedisServers(1);
  const pushes = [HALF, HALF, "small"].map((item) => ["RPUSH", "log", item]);
  expect(await client.pipeline(pushes)).toEqual([":1", REFUSED, ":2"]);
  expect(logger.messages.filter((text) => text.includes("100 KiB"))).toEqual([
    expect.stringContaining('the list "log"'),
  ]);
});

test("a full store answers OOM, and still reads and deletes", async () => {
  const { client } = await startRedisServers(1, { store: { maxBytes: 1_000_000 } });
  const full = expect.stringMatching(/^-OOM/);
  expect(await client.call("SET", "a", HALF)).toBe("+OK");
  expect(
    await client.pipeline([
      ["SET", "b", HALF],
      ["HSET", "c", "f", HALF],
    ]),
  ).toEqual([full, full]);
  expect(await client.pipeline(["STRLEN a", "DEL a"])).toEqual([":600000", ":1"]);
});

test.each([
  ["repeats one member", ["SRANDMEMBER", "set", -1_000]],
  ["reads one key many times", ["MGET", ...Array.from({ length: 100 }, () => "text")]],
])("a reply of over 32 MiB to a command that %s is refused", async (_, words) => {
  const { client } = await startRedisServers(1);
  await client.pipeline([
    ["SADD", "set", HALF],
    ["SET", "text", HALF],
  ]);
  expect(await client.pipeline([words, "PING"])).toEqual([REFUSED, "+PONG"]);
});

test("a transaction over several keys runs its other commands if its script is unknown", async () => {
  const { client } = await startRedisServers(1);
  const commands = ["MULTI", "SET a 1", `EVALSHA ${"f".repeat(40)} 1 b`, "SET c 1", "EXEC"];
  const unknown = expect.stringMatching(/^-NOSCRIPT/);
  expect((await client.pipeline(commands))[4]).toEqual(["*", "+OK", unknown, "+OK"]);
});
