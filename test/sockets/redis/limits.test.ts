// The limits that the guide to Redis's protocol lists. A test lowers each large limit, so that it is quick to reach.

import { expect, onTestFinished, test } from "vitest";
import { LIMITS } from "../../../src/redis/core/limits.js";
import { eventually } from "../../support/eventually.js";
import { startRedisServers } from "../../support/redis/servers.js";
import { findWholeCommands } from "../../support/redis/whole-commands.js";

const MIB = 2 ** 20;
const LARGE = "x".repeat(200_000);
const refusal = (what) => expect.stringMatching(new RegExp(`^-ERR gossip refuses .*${what}`));

function lowerLimits(limits) {
  const before = { ...LIMITS };
  Object.assign(LIMITS, limits);
  onTestFinished(() => void Object.assign(LIMITS, before));
}

test("the limits have the values that the guide states", () => {
  expect(LIMITS).toMatchObject({
    scriptMs: 250,
    pausingScriptMs: 4_000,
    valueBytes: 32 * MIB,
    replyBytes: 64 * MIB,
    subscriberBytes: 32 * MIB,
    bufferedBytes: 128 * MIB,
    connections: 10_000,
  });
});

test("a key may have 512 KiB, and a reply a million random items, but no more", async () => {
  const { client } = await startRedisServers(1);
  const key = "k".repeat(MIB / 2);
  const commands = [
    ["SADD", key, 1],
    ["SADD", `${key}k`, 1],
    ["SRANDMEMBER", key, -1_000_001],
  ];
  expect(await client.pipeline(commands)).toEqual([":1", refusal("key"), refusal("random items")]);
});

test("a transaction beyond its limit is refused, and changes nothing", async () => {
  lowerLimits({ commandBytes: 1.5 * LARGE.length });
  const { client } = await startRedisServers(1);
  const sets = ["a", "b"].map((key) => ["SET", key, LARGE]);
  expect(await client.pipeline(["MULTI", ...sets, "EXEC", "DBSIZE"])).toEqual([
    "+OK",
    "+QUEUED",
    refusal("transaction"),
    expect.stringMatching(/^-EXECABORT/),
    ":0",
  ]);
});

test("a script that keeps calling commands beyond its limit is refused whole, and still runs for other keys", async () => {
  const { client } = await startRedisServers(1);
  lowerLimits({ pausingScriptMs: 250 });
  const source = "while redis.call('INCR', KEYS[1]) ~= tonumber(ARGV[1]) do end";
  const run = (key, count) => client.call("EVAL", source, 1, key, count);
  expect([await run("a", 0), await run("a", 1)]).toEqual(Array(2).fill(refusal("calls commands")));
  expect([await run("b", 1), await client.call("EXISTS", "a")]).toEqual(["_$", ":0"]);
});

test("a connection beyond the limit gets an error, and is accepted once another has closed", async () => {
  lowerLimits({ connections: 1 });
  const { client, connect } = await startRedisServers(1);
  expect(await (await connect()).next()).toBe("-ERR max number of clients reached");
  expect(await client.call("INFO", "stats")).toContain("rejected_connections:1\r");
  expect(await client.pipeline(["QUIT", "PING"])).toEqual(["+OK", undefined]);
  await eventually(async () => expect(await (await connect()).call("PING")).toBe("+PONG"));
});

test("when all buffers together pass their limit, only the connection with the most is closed", async () => {
  lowerLimits({ bufferedBytes: 1.2 * LARGE.length });
  const { client, connect } = await startRedisServers(1);
  const large = await connect();
  const start = "*2\r\n$4\r\nECHO\r\n";
  large.write(`${start}$${LARGE.length + 1}\r\n${LARGE}`);
  const half = LARGE.slice(LARGE.length / 2);
  client.write(`${start}$${half.length + 1}\r\n${half}`);
  await large.closed;
  client.write("x\r\n");
  expect(await client.next()).toBe(`$${half}x`);
});

test("a subscriber is closed when its unread messages pass the limit, and one that reads gets them all", async () => {
  lowerLimits({ subscriberBytes: MIB });
  const { client, connect } = await startRedisServers(1);
  const [deaf, reader] = [await connect(), await connect()];
  for (const subscriber of [deaf, reader]) await subscriber.call("SUBSCRIBE", "news");
  deaf.socket.pause();
  let receivers = ":2";
  for (let count = 0; count < 150 && receivers === ":2"; count += 1) {
    receivers = await client.call("PUBLISH", "news", LARGE);
    expect((await reader.next())[3].length).toBe(1 + LARGE.length);
  }
  expect(receivers).toBe(":1");
});

test("each command with keys has a form that the test of a small heap tries", {
  tags: "slow",
}, async () => {
  const { client } = await startRedisServers(1);
  const { forgotten } = await findWholeCommands((commands) => client.pipeline(commands));
  expect(forgotten).toEqual([]);
});

test("a command, transaction or script beyond its memory is refused whole, and a script's replies do not add up", async () => {
  lowerLimits({ unitBytes: 500_000 });
  const { client } = await startRedisServers(1);
  for (const key of ["short", ...Array(5).fill("long")])
    await client.call("RPUSH", key, ...Array(2_000).fill("item"));
  const repeat = (call) => ["EVAL", `for i = 1, 1000 do redis.call(${call}) end`, 0];
  const replies = await client.pipeline([
    "LRANGE long 0 -1",
    repeat("'SET', i, 1"),
    repeat("'LRANGE', 'short', 0, 20"),
    "MULTI",
    "DEL long",
    ...Array(5).fill("LRANGE short 0 -1"),
    "EXEC",
    "DBSIZE",
  ]);
  const tooLarge = refusal("of memory");
  expect([...replies.slice(0, 3), ...replies.slice(-2)]).toEqual([
    tooLarge,
    tooLarge,
    "_$",
    tooLarge,
    ":2",
  ]);
});
