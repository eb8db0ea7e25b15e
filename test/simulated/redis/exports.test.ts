// Exports of one moment, and their imports.

import { expect, test } from "vitest";
import { RedisKeys } from "../../../src/redis/whole-keys/redis-keys.js";
import { exportRedisKeys, importRedisKeys } from "../../../src/redis/whole-keys/transfer.js";
import { seededRandom } from "../../support/seeded-random.js";
import { range, startAgents } from "./agents.js";

async function start(count = 1, options = {}) {
  const agents = await startAgents(count, options);
  const { sim, run } = agents;
  const member = sim.peers.findLast((each) => each !== agents.primary()) ?? sim.peer(0);
  const [client, keys] = [agents.connect(member), RedisKeys.visit(member.peer, "redis")];
  const begin = (prefix = "") => exportRedisKeys(keys, prefix);
  return {
    ...agents,
    begin,
    call: (...commands) => run(client.call(...commands)),
    exportAll: async (prefix?) => (await run(Array.fromAsync(begin(prefix)))).flat(),
    importAll: (entries, overwrites = false) =>
      run(importRedisKeys(keys, JSON.parse(JSON.stringify(entries)), overwrites)),
  };
}

const comparable = (entries) =>
  entries.map(({ key, value, part }) => JSON.stringify([key, part?.index, value])).sort();

test("an export shows its first moment, whatever changes while it is read", async () => {
  const { run, call, begin, exportAll } = await start();
  const text = "x".repeat(1_500);
  await call(["MSET", ...range(900).flatMap((key) => [`text${key}`, text])]);
  await call(
    ...range(20).map((key) => ["RPUSH", `list${key}`, ...range(20).map((item) => item + text)]),
  );
  const before = await exportAll();
  const random = seededRandom(1);
  const some = (prefix, count) => prefix + Math.floor(random() * count);
  const [groups, entries] = [begin(), []];
  for (
    let round = 0, next = await run(groups.next());
    !next.done;
    next = await run(groups.next())
  ) {
    entries.push(...next.value);
    await call(
      ["DEL", some("list", 20), ...range(50).map(() => some("text", 900))],
      ["MSET", ...range(600).flatMap(() => [some("text", 5_000), "later"])],
      ...range(10).map(() => ["LMOVE", some("list", 20), some("list", 30), "LEFT", "RIGHT"]),
      ["RENAME", some("list", 20), some("text", 900)],
      ["SWAPDB", 0, 1],
      ++round === 2 ? "FLUSHALL" : "SWAPDB 0 1",
    );
  }
  expect(comparable(entries)).toEqual(comparable(before));
});

test("an export fails if the primary changes", async () => {
  const { sim, run, call, begin, primary } = await start(3);
  await call(...range(8).map((key) => ["SET", key, "x".repeat(600_000)]));
  const groups = begin();
  await run(groups.next());
  sim.crash(primary());
  await expect(run(Array.fromAsync(groups))).rejects.toThrow("the primary has changed");
});

test("an import restores every type, database and lifetime", async () => {
  const { call, exportAll, importAll } = await start();
  await call("SET text 1", "SELECT 2", "HSET h f v", "HSETEX h EX 99 FIELDS 1 g w", "SADD s a");
  await call("ZADD z 1.5 a", "RPUSH l a b", "EXPIRE l 1000", "XADD x 1 f v", "XGROUP CREATE x g 0");
  await call("XREADGROUP GROUP g ada STREAMS x >");
  const reads = ["HGETALL h", "HPEXPIRETIME h FIELDS 2 f g", "SMEMBERS s", "ZSCORE z a"];
  const readAll = () => call(...reads, "LRANGE l 0 -1", "PEXPIRETIME l", "XINFO STREAM x FULL");
  const [before, entries] = [await readAll(), await exportAll()];
  expect((await exportAll("te")).map(({ key }) => key)).toEqual(["text"]);
  await call("FLUSHDB");
  expect(await importAll(entries)).toEqual({ imported: 5, existing: 1, expired: 0 });
  expect(await readAll()).toEqual(before);
});

test("a large key is exported in parts, and appears only with the last of them", async () => {
  const { call, exportAll, importAll } = await start();
  await call(["RPUSH", "list", ...range(20_000)]);
  const parts = await exportAll();
  expect(parts.length).toBeGreaterThan(2);
  await call("DEL list", "RPUSH list old");
  expect((await importAll(parts.slice(1), true)).failure.message).toMatch("earlier line");
  await importAll(parts.slice(0, -1), true);
  expect(await call("LLEN list", "DBSIZE")).toEqual([":1", ":1"]);
  await importAll(parts.slice(-1), true);
  expect(await call("LLEN list", "LINDEX list 12345")).toEqual([":20000", "$12345"]);
});

/** Starts a store of 1 MB, and returns it with the parts of a list that takes most of it. */
async function startWithLongList(whenFull) {
  const agents = await start(1, { store: { maxBytes: 1_000_000, whenFull } });
  await agents.call(["RPUSH", "list", ...range(50_000).map((item) => String(item).padStart(14))]);
  return { ...agents, parts: await agents.exportAll() };
}

test("a large key that exists is skipped without taking room", async () => {
  const { call, importAll, parts } = await startWithLongList("evict-expiring");
  await call("SET session data EX 1000");
  for (const part of parts.slice(0, -1)) expect((await importAll([part])).failure).toBeUndefined();
  expect(await call("SET a b", "GET session", "DEL list")).toEqual(["+OK", "$data", ":1"]);
  expect(await importAll(parts.slice(-1))).toEqual({ imported: 0, existing: 1, expired: 0 });
});

test("a repeated import replaces the draft that a failed one has left", async () => {
  const { call, importAll, parts } = await startWithLongList("refuse");
  await call("FLUSHALL");
  await importAll(parts.slice(0, -1));
  const again = parts.map((entry) => ({ ...entry, part: { ...entry.part, id: "another export" } }));
  expect(await importAll(again)).toEqual({ imported: 1, existing: 0, expired: 0 });
  expect(await call("LLEN list", "SET a b")).toEqual([":50000", "+OK"]);
});
