// Commands, scripts and transactions that take too long for one turn of the event loop.

import { expect, onTestFinished, test, vi } from "vitest";
import { CommandRunner } from "../../../src/redis/core/primary/command-runner.js";
import { startRedisServers } from "../../support/redis/servers.js";

/** Counts a key up for longer than one turn may take, and then down again. */
const BUSY = `
  local first, count = table.remove(ARGV, 1), 0
  redis.setresp(3)
  for _ = 1, ARGV[1] do
    count = redis.call('INCR', KEYS[1])
    pcall(redis.call, 'GET', KEYS[1])
    for _ = 1, 2000 do end
  end
  return {first, count, redis.call('GET', 'absent') == nil and 'nil', redis.call('DECRBY', KEYS[1], count - 1)}`;

test("a long script yields to the event loop, and other clients see none of its intermediate writes", async () => {
  const { client, connect, peers } = await startRedisServers(2);
  const other = await connect(1);
  const seen = new Set();
  let isRunning = true;
  const reading = (async () => {
    while (isRunning) seen.add(await other.call("GET", "a"));
  })();
  const reply = await client.call("EVAL", BUSY, 1, "a", "first", 12_000);
  isRunning = false;
  await reading;
  expect(reply).toEqual(["*", "$first", ":12000", "$nil", ":1"]);
  expect([...seen].filter((each) => each !== "$1" && each !== "_$")).toEqual([]);
  expect(peers.flatMap(({ runtime }) => runtime.redis.recentRefusals())).toEqual([]);
});

const NUMBERS = Array.from({ length: 5_000 }, (_, index) => (index * 7_919) % 5_000);
const SCORED = NUMBERS.flatMap((number) => [number, number]);
const RISING = ["*", ...NUMBERS.map((_, index) => `$${index}`)];

/** Starts an agent at which every step of a command ends the turn, and counts its pauses. */
async function startPausing() {
  const { client } = await startRedisServers(1);
  await client.call("ZADD", "z", ...SCORED);
  await client.call("SADD", "s", ...NUMBERS);
  const isTurnOver = vi.spyOn(CommandRunner.prototype, "isTurnOver").mockReturnValue(true);
  onTestFinished(() => isTurnOver.mockRestore());
  return { client, isTurnOver };
}

test("commands on many items pause, and give the same results", async () => {
  const { client, isTurnOver } = await startPausing();
  const cases = [
    [["ZUNIONSTORE", "z", 2, "z", "s"], ":5000"],
    [["ZSCORE", "z", 7], "$8", false],
    [["ZINTER", 2, "z", "s"], RISING],
    [["ZRANGESTORE", "copy", "z", 1, -1], ":4999"],
    [
      ["ZDIFF", 2, "z", "copy"],
      ["*", "$0"],
    ],
    [["ZREM", "copy", ...NUMBERS], ":4999"],
    [["ZADD", "copy", ...SCORED], ":5000"],
    [["ZREMRANGEBYRANK", "copy", 0, 2_999], ":3000"],
    [["ZCARD", "copy"], ":2000", false],
    [["ZMSCORE", "copy", 2_999, 3_000], ["*", "_$", "$3000"], false],
    [["MSET", ...SCORED], "+OK"],
    [["DEL", ...NUMBERS], ":5000"],
    [["SUNIONSTORE", "t", "s", "s"], ":5000"],
    [["SINTERCARD", 2, "s", "t", "LIMIT", 3_000], ":3000"],
    [["SDIFFSTORE", "u", "s", "t"], ":0"],
    [["SORT", "t"], RISING],
    [["ZRANGE", "z", 0, -1], RISING],
    [["COPY", "t", "v"], ":1"],
    [["SCARD", "v"], ":5000", false],
    [["HSET", "h", ...SCORED], ":5000"],
    [["HDEL", "h", ...NUMBERS], ":5000"],
  ];
  for (const [words, reply, pauses = true] of cases) {
    isTurnOver.mockClear();
    expect(await client.call(...words)).toEqual(reply);
    expect(isTurnOver.mock.calls.length > 0, words[0]).toBe(pauses);
  }
});

test.each([
  ["pcall", "pcall(count)"],
  ["an iterator", "for _ in function() count() end do end"],
  ["a comparison", "table.sort({1, 2}, function() count() end)"],
  ["a coroutine", "coroutine.wrap(count)()"],
])("a script pauses within %s, and runs once", async (_, use) => {
  const { client } = await startRedisServers(1);
  const pause = vi.spyOn(CommandRunner.prototype, "pause");
  vi.spyOn(CommandRunner.prototype, "isTurnOver").mockReturnValue(true);
  onTestFinished(() => void vi.restoreAllMocks());
  const count = "local function count() for _ = 1, 20 do redis.call('INCR', 'a') end end";
  expect(await client.call("EVAL", `${count} ${use} return redis.call('GET', 'a')`, 0)).toBe("$20");
  expect(pause.mock.calls.length).toBeGreaterThan(20);
});

test("a command that pauses takes effect once in a transaction or a script, and can still fail", async () => {
  const { client } = await startPausing();
  const union = "'ZUNIONSTORE', 'z', 2, 'z', 's'";
  const script = `return {redis.call(${union}), select(2, pcall(redis.call, ${union}))}`;
  const replies = await client.pipeline([
    "MULTI",
    "ZUNIONSTORE z 2 z s",
    "EXEC",
    ["EVAL", script, 0],
    "ZSCORE z 7",
    "ZADD z inf word",
    "SORT z",
  ]);
  expect(replies.slice(2)).toEqual([
    ["*", ":5000"],
    ["*", ":5000", ":5000"],
    "$10",
    ":1",
    "-ERR One or more scores can't be converted into double",
  ]);
});
