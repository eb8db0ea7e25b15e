// What the Redis port refuses. test/engines/redis-protocol.test.ts compares everything else with a real Redis.

import { expect, test } from "vitest";
import { BLOCKED } from "../../../src/redis/core/batch-format.js";
import { pack, unpack } from "../../../src/redis/core/packing.js";
import { BatchRun } from "../../../src/redis/core/primary/batch-run.js";
import { Refusal } from "../../../src/redis/core/replies.js";
import { Figures } from "../../../src/redis/services/figures.js";
import { RecordingLogger } from "../../support/recording-logger.js";
import { startRedisServers } from "../../support/redis/servers.js";

const REFUSED = expect.stringMatching(/^-.*gossip refuses/);
const HALF = "x".repeat(600_000);

test("an unsupported command gets an error that suggests an alternative, and is logged once", async () => {
  const { client, logger } = await startRedisServers(1);
  expect(
    await client.pipeline(["FCALL a 0", "fcall b 0", "CLIENT MAINT_NOTIFICATIONS on", "PING"]),
  ).toEqual([
    expect.stringMatching(/^-ERR unknown command 'FCALL'.*use EVAL/),
    REFUSED,
    expect.stringMatching(/^-ERR unknown subcommand/),
    "+PONG",
  ]);
  expect(logger.messages.filter((text) => text.startsWith("redis:"))).toEqual([
    expect.stringContaining("refused FCALL"),
  ]);
});

test("a probe that a single Redis refuses too is no refusal", async () => {
  const { client, peers } = await startRedisServers(1);
  await client.pipeline(["CLUSTER SLOTS", "SENTINEL masters", "READONLY", "ASKING", "BGSAVE"]);
  expect(peers[0].runtime.redis.recentRefusals()).toEqual(["BGSAVE"]);
});

test("the log names a refused command only if it is a known one, because any other word may be a password", async () => {
  const { client, logger } = await startRedisServers(1);
  const strays = ["hunter", "MEMORY hunter", "CLIENT hunter", "geoaddhunter", "json.hunter"];
  const replies = await client.pipeline([...strays, "CLIENT NO-EVICT on", "OBJECT IDLETIME a"]);
  expect(replies).toEqual(replies.map(() => expect.stringMatching(/^-ERR unknown/)));
  expect(logger.messages.flatMap((text) => /refused (.*?):/.exec(text)?.[1] ?? [])).toEqual([
    "JSON.*",
    "CLIENT NO-EVICT",
    "OBJECT IDLETIME",
  ]);
});

test.each([
  ["catches the refusal of a command", "pcall(redis.call, 'DUMP', 'b') return 1"],
  ["aligns 64 bits", "return struct.pack('!bl', 1, 2^40)"],
  ["repeats a string without end", "return string.rep('', 2e9)"],
  ["returns a table that contains itself", "local t = {} t[1] = t return t"],
  ["never ends, and catches errors", "while true do pcall(function() while true do end end) end"],
  ["searches a pattern without end", "return string.find(string.rep('a', 5000), '.-.-.-.-b')"],
  ["runs out of memory", "return pcall(string.rep, string.rep('x', 2^20), 300)"],
  ["overflows the engine's stack", "return string.find(('a'):rep(3e5), ('a?'):rep(3e5))"],
  ["writes a value of over 32 MiB", "redis.call('SETRANGE', 'b', 2^25, 'x')"],
])("a script that %s is refused whole, and the next script runs", async (_, source) => {
  const { client } = await startRedisServers(1);
  const count = "redis.call('INCR', KEYS[1])";
  const scripts = [`${count} ${source}`, `return ${count}`].map((each) => ["EVAL", each, 1, "a"]);
  expect(await client.pipeline([...scripts, "EXISTS b"])).toEqual([REFUSED, ":1", ":0"]);
});

test("a script that timed out is refused for a while, so repeating it blocks the agent only once", async () => {
  const { client } = await startRedisServers(1);
  const flood = Array.from({ length: 50 }, () => ["EVAL", "while true do end", 1, "a"]);
  expect(await client.pipeline(flood)).toEqual(flood.map(() => REFUSED));
});

test("a stopped script harms neither the commands around it nor those of other clients", async () => {
  const { client, connect } = await startRedisServers(2);
  const other = await connect();
  const endless = ["EVAL", "redis.call('INCR', 'a') while true do end", 0];
  const [own, others] = await Promise.all([
    client.pipeline(["INCR a", endless, "INCR a"]),
    other.pipeline([["EVAL", "return redis.call('INCR', 'b')", 0], "INCR b"]),
  ]);
  expect([own, others]).toEqual([
    [":1", REFUSED, ":2"],
    [":1", ":2"],
  ]);
});

test("a stopped script's refusal goes to its own client, although the next attempt runs more commands before it", () => {
  const batch = new BatchRun(pack([pack(["1", "pop", "get"]), pack(["2", "script"])]), "agent", 0);
  const failure = new Refusal("a script", "mend it");
  batch.restart(0);
  batch.add(BLOCKED, true);
  expect(batch.next()).toBe("script");
  batch.fail(failure);
  batch.restart(0);
  for (let unit = batch.next(); unit !== undefined; unit = batch.next())
    batch.add(batch.failure ? "refused" : unit, false);
  expect(unpack(batch.answer()).map((lane) => unpack(lane))).toEqual([["pop", "get"], ["refused"]]);
});

test("a transaction with a refused command changes nothing, and publishes nothing", async () => {
  const { client, connect } = await startRedisServers(1);
  const listener = await connect();
  await listener.call("SUBSCRIBE", "news");
  const commands = ["MULTI", "SET a 1", "PUBLISH news a", `SETRANGE b ${2 ** 25} x`, "EXEC"];
  const replies = await client.pipeline(["SET a 0", ...commands, "GET a"]);
  expect(replies.slice(-2)).toEqual([REFUSED, "$0"]);
  expect(await listener.call("PING")).toEqual(["*", "$pong", "$"]);
});

test("a value of 32 MiB fits, and a transaction that would fill the memory is refused", {
  tags: "slow",
}, async () => {
  const { client, connect } = await startRedisServers(2);
  const value = "0123456789abcdef".repeat(2 ** 21);
  expect(await client.call("SET", "fits", value)).toBe("+OK");
  expect((await (await connect(1)).call("GETDEL", "fits")) === `$${value}`).toBe(true);
  const fills = Array.from({ length: 1_000 }, (_, key) => ["SETRANGE", key, 2 ** 25 - 1, "x"]);
  const replies = await client.pipeline(["MULTI", ...fills, "EXEC", "DBSIZE"]);
  expect(replies.slice(-2)).toEqual([REFUSED, ":0"]);
});

test("a full store answers OOM, and still reads and deletes", async () => {
  const { client } = await startRedisServers(1, { store: { maxBytes: 500_000 } });
  const full = expect.stringMatching(/^-OOM/);
  expect(await client.call("SET", "a", HALF)).toBe("+OK");
  expect(await client.pipeline(["SET b 1", "HSET c f 1"])).toEqual([full, full]);
  expect(await client.pipeline(["STRLEN a", "DEL a"])).toEqual([":600000", ":1"]);
  expect(await client.call("SET", "b", 1)).toBe("+OK");
});

test.each([
  ["evict", ":0"],
  ["evict-expiring", ":1"],
])(
  "with whenFull %s, the least recently used keys are evicted, and EXISTS answers %s for a key without a lifetime",
  async (whenFull, exists) => {
    const { client } = await startRedisServers(2, { store: { maxBytes: 200_000, whenFull } });
    await client.pipeline([
      ["RPUSH", "jobs", ...Array.from({ length: 500 }, String)],
      "SET used 1 EX 100",
    ]);
    for (let page = 0; page < 60; page += 1) {
      const replies = await client.pipeline([
        ["SET", page, "x".repeat(10_000), "EX", 100],
        "GET used",
      ]);
      expect(replies).toEqual(["+OK", "$1"]);
    }
    expect(await client.pipeline(["EXISTS 0", "EXISTS 59", "EXISTS jobs"])).toEqual([
      ":0",
      ":1",
      exists,
    ]);
  },
);

test("no key is evicted while another agent is set to refuse", async () => {
  const stores = ["evict", "refuse"].map((whenFull) => ({ maxBytes: 500_000, whenFull }));
  for (const order of [stores, stores.toReversed()]) {
    const { client } = await startRedisServers(2, (index) => ({ store: order[index] }));
    await client.call("SET", "session", HALF);
    expect(await client.pipeline(["SET b 1", "EXISTS session"])).toEqual([
      expect.stringMatching(/^-OOM/),
      ":1",
    ]);
  }
});

test.each([
  ["repeats one member", ["SRANDMEMBER", "set", -1_000]],
  ["reads one key many times", ["MGET", ...Array.from({ length: 200 }, () => "text")]],
])("a reply of over 64 MiB to a command that %s is refused", async (_, words) => {
  const { client } = await startRedisServers(1);
  await client.pipeline([
    ["SADD", "set", HALF],
    ["SET", "text", HALF],
  ]);
  expect(await client.pipeline([words, "PING"])).toEqual([REFUSED, "+PONG"]);
});

test("a script that never stops calling commands is refused whole, and still runs for other keys", {
  tags: "slow",
}, async () => {
  // The script's limit counts CPU time, which can take longer than a call's default timeout on a busy machine.
  const { client } = await startRedisServers(1, { store: { timeoutMs: 60_000 } });
  const source = "while redis.call('INCR', KEYS[1]) ~= tonumber(ARGV[1]) do end";
  expect(
    await client.pipeline([["EVAL", source, 1, "a", 0], ["EVAL", source, 1, "b", 3], "MGET a b"]),
  ).toEqual([REFUSED, "_$", ["*", "_$", "$3"]]);
});

test("no key is evicted within a script", async () => {
  const { client } = await startRedisServers(1, { store: { maxBytes: 1e6, whenFull: "evict" } });
  await client.call("SET", "big", "x".repeat(1_100_000));
  const source =
    "local had = redis.call('EXISTS', 'big') redis.call('SET', 'a', 1) return had - redis.call('EXISTS', 'big')";
  expect(await client.pipeline([["EVAL", source, 0], "EXISTS big"])).toEqual([":0", ":0"]);
});

test("a refusal counts as recent for five minutes", () => {
  let nowMs = 0;
  const figures = new Figures(new RecordingLogger(), { now: () => nowMs });
  figures.onRefusal(new Refusal("PFADD", "use a set"));
  nowMs = 299_000;
  expect(figures.recentRefusals()).toEqual(["PFADD"]);
  nowMs = 301_000;
  expect(figures.recentRefusals()).toEqual([]);
});

test("a script cannot call the functions that keep the other scripts", async () => {
  const { client } = await startRedisServers(1);
  const script = `
    local found = {}
    for name, value in pairs(_G) do
      if name:find('^__') then found[#found + 1] = tostring((pcall(value))) end
    end
    return found`;
  expect(await client.call("EVAL", script, 0)).toEqual(["*", "$false"]);
});
