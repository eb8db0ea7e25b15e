// `gossip redis copy` and `gossip redis check`, with a real Valkey or Redis.

import { expect, onTestFinished, test } from "vitest";
import { startBroker } from "../../bench/messages/brokers.js";
import { gossip } from "../support/command.js";
import { eventually } from "../support/eventually.js";
import { connectTo, startRedisServers } from "../support/redis/servers.js";

const MEMBERS = Array.from({ length: 500 }, (_, index) => index);
const WRITES = [
  ["SET", "\xff\x00", "\xfe"],
  ["SET", "large", "x".repeat(100_000), "EX", 3_600],
  ["RPUSH", "list", ...MEMBERS],
  ["ZADD", "zset", "-inf", "low", ...MEMBERS],
  "HSET hash a 1",
  "SADD set 1 2",
  "PFADD visitors ada bob",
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
  "PFADD visitors ada",
  "PFCOUNT visitors",
  "XRANGE stream - +",
  "XPENDING stream crew",
  "XINFO GROUPS stream",
  "XADD stream 2-* a 3",
  "SELECT 3",
  "PERSIST session",
];

async function startRedis(system = "valkey") {
  const { server, address } = await startBroker(system);
  onTestFinished(() => server[Symbol.asyncDispose]());
  return { address, client: await connectTo(address) };
}

function copy(from, to, ...flags) {
  return gossip(["redis", "copy", `redis://${from}`, `redis://${to}`, ...flags]);
}

test.each(["valkey", "redis"])(
  "every type and database is copied from %s to an agent and back",
  async (system) => {
    const [first, last] = await Promise.all([startRedis(system), startRedis(system)]);
    const ours = await startRedisServers(1);
    await first.client.pipeline(WRITES);
    expect(await copy(first.address, ours.addresses[0])).toMatchObject({ code: 0 });
    expect(await copy(ours.addresses[0], last.address)).toMatchObject({
      stdout: "copied 9 keys\n",
    });
    expect(await last.client.pipeline(READS)).toEqual(await first.client.pipeline(READS));
  },
);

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

test("collections whose items have megabytes are copied to an agent and back", async () => {
  const [first, last, ours] = await Promise.all([startRedis(), startRedis(), startRedisServers(1)]);
  const fill = `local item = string.rep('x', 1e6)
    for field = 1, 70 do redis.call('RPUSH', 'list', item .. field) redis.call('HSET', 'hash', field, item) end`;
  await first.client.call("EVAL", fill, 0);
  expect(await copy(first.address, ours.addresses[0])).toMatchObject({ code: 0 });
  expect(await copy(ours.addresses[0], last.address)).toMatchObject({ code: 0 });
  const reads = ["LLEN list", "LINDEX list 40", "HLEN hash", "HSTRLEN hash 70"];
  expect(await last.client.pipeline(reads)).toEqual(await first.client.pipeline(reads));
});

test("a copy fails if the target has evicted keys to make room", async () => {
  const store = { maxBytes: 100_000, whenFull: "evict" };
  const [from, ours] = await Promise.all([startRedis(), startRedisServers(1, { store })]);
  await from.client.pipeline(MEMBERS.map((key) => ["SET", key, "x".repeat(5_000)]));
  const { code, stderr } = await copy(from.address, ours.addresses[0]);
  expect([code, stderr]).toEqual([1, expect.stringMatching(/has evicted \d+ keys/)]);
});

test("a key that is left behind is named in ASCII, on a short line", async () => {
  const [from, ours] = await Promise.all([startRedis(), startRedisServers(1)]);
  await from.client.call("SET", `\xff\n${"k".repeat(600_000)}`, 1);
  const { stdout } = await copy(from.address, ours.addresses[0]);
  expect(stdout).toMatch(/^left behind in database 0: \\xff\\x0ak{198}\.\.\.: .*512 KiB.*\n$/);
});

test("a copy warns if the source was written meanwhile", async () => {
  const [ours, to] = await Promise.all([startRedisServers(1), startRedis()]);
  await ours.client.call("SET", "a", 1);
  expect(await copy(ours.addresses[0], to.address)).toMatchObject({ code: 0, stderr: "" });
  // Redis delays the copy's writes, so a write to the source follows the copy's start.
  await to.client.call("CLIENT", "PAUSE", 60_000, "WRITE");
  const copied = copy(ours.addresses[0], to.address, "--overwrite");
  await eventually(async () => expect(await to.client.call("INFO")).toContain("blocked_clients:1"));
  await ours.client.call("INCR", "a");
  await to.client.call("CLIENT", "UNPAUSE");
  expect((await copied).stderr).toContain("the source was written during the copy");
});

test("a password that is not percent-encoded is refused, and is not printed", async () => {
  const { code, stderr } = await copy(":50%off@127.0.0.1", "127.0.0.1");
  expect([code, stderr]).toEqual([2, expect.stringContaining("percent-encode")]);
  expect(stderr).not.toContain("50%off");
});

test("a copy between two agents of one cluster is refused", async () => {
  const { addresses } = await startRedisServers(2);
  expect(await copy(...addresses, "--overwrite")).toMatchObject({ code: 2 });
});

const LIBRARY = "#!lua name=shop\nredis.register_function('total', function() return 1 end)";

test("a copy names the functions and the pending records that it leaves behind", async () => {
  const [from, ours] = await Promise.all([startRedis(), startRedisServers(1)]);
  await from.client.pipeline([
    ["FUNCTION", "LOAD", LIBRARY],
    "XADD s 1-1 a 1",
    "XGROUP CREATE s crew 0",
    "XREADGROUP GROUP crew one STREAMS s >",
    "XDEL s 1-1",
  ]);
  const { code, stdout } = await copy(from.address, ours.addresses[0]);
  expect([code, stdout]).toEqual([1, expect.stringMatching(/: s: the pending.*\n.*library shop/)]);
});

test.each(["valkey", "redis"])(
  "the check passes a %s with common commands and failed probes, also twice",
  async (system) => {
    const { client, address } = await startRedis(system);
    await client.pipeline([...WRITES, "CLUSTER SLOTS", "FCALL absent 0", "LASTSAVE"]);
    for (const _ of [1, 2]) {
      const { code, stdout } = await gossip(["redis", "check", `redis://${address}`]);
      expect([code, stdout]).toEqual([
        0,
        expect.stringMatching(/note: agents refuse LASTSAVE.*4 string/s),
      ]);
    }
  },
);

test("the check names each command, function and value that does not fit", async () => {
  const { client, address } = await startRedis();
  await client.pipeline([
    ["FUNCTION", "LOAD", LIBRARY],
    "FCALL total 0",
    `SETRANGE huge ${2 ** 25} x`,
    "CONFIG SET maxmemory 1gb maxmemory-policy volatile-ttl",
  ]);
  const { code, stdout } = await gossip(["redis", "check", `redis://${address}`]);
  expect([code, stdout.match(/(?<=does not fit: ).*/g)]).toEqual([
    1,
    [
      ...stdout.match(/(FCALL|FUNCTION LOAD) \(1 call\)/g),
      "a string of over 32 MiB: 1, such as huge",
      "the functions of the library shop",
    ],
  ]);
  expect(stdout).toMatch(/FCALL.*--redis-when-full evict-expiring/s);
});
