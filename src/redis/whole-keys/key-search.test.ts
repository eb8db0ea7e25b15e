// Tests what the dashboard and `gossip store` read of the Redis keys, at a simulated agent.

import { beforeAll, expect, test } from "vitest";
import { range, startAgents } from "../../../test/simulated/redis/agents.js";
import { searchKeys } from "./key-search.js";
import { RedisKeys } from "./redis-keys.js";
import { readValuePage } from "./value-reader.js";

let redis: RedisKeys;
let run: <Result>(promise: Promise<Result>) => Promise<Result>;

beforeAll(async () => {
  const agents = await startAgents(1);
  run = agents.run;
  await run(
    agents
      .connect()
      .call(
        "SET user:1 ada PXAT 99999999999999",
        "HSET user:2 name bob",
        "SET tag[1] x",
        ["RPUSH", "jobs", ...range(250)],
        ["HSET", "wide", ...range(6_000).flatMap((field) => [`f${field}`, field])],
        ["HSET", "wide", "long", `${"x".repeat(6_000)}end`],
        "XADD events 1 f v",
        "XADD events 2 f v",
        "XGROUP CREATE events mail 0",
        "XREADGROUP GROUP mail ada COUNT 1 STREAMS events >",
        "SELECT 3",
        "SET user:3 eve",
      ),
  );
  redis = RedisKeys.visit(agents.sim.peer(0).peer, "redis");
});

async function found(search) {
  const steps = searchKeys(redis, { database: undefined, pattern: "*", type: "", ...search });
  const keys = (await run(Array.fromAsync(steps))).flat();
  return keys.map(({ database, key, type }) => `${database} ${key} ${type}`).sort();
}

test.each([
  [{ pattern: "user:*" }, ["0 user:1 string", "0 user:2 hash", "3 user:3 string"]],
  [{ pattern: "user:*", database: 0 }, ["0 user:1 string", "0 user:2 hash"]],
  [{ pattern: "user:*", type: "string" }, ["0 user:1 string", "3 user:3 string"]],
  [{ database: 3 }, ["3 user:3 string"]],
  [{ database: 15 }, []],
  [{ pattern: "tag[1]" }, ["0 tag[1] string"]],
])("the search %j finds the keys %j", async (search, keys) => {
  expect(await found(search)).toEqual(keys);
});

test.each([{ database: 16 }, { type: "graph" }])("the search %j is refused", async (search) => {
  await expect(found(search)).rejects.toMatchObject({ code: "INVALID_VALUE" });
});

test("the pages of a collection show each item once, in order", async () => {
  const pageAt = (offset) => run(readValuePage(redis, { database: 0, key: "jobs" }, { offset }));
  const { items, pageLength, ...first } = await pageAt(0);
  expect(first).toEqual({ type: "list", length: 250, groups: [] });
  expect(items.length).toBeLessThan(250);
  for (let offset = pageLength; offset < 250; offset += pageLength)
    items.push(...(await pageAt(offset)).items);
  expect(items.map(({ texts }) => Number(texts[0].start))).toEqual(range(250));
});

test("a string's page has its expiry and its bytes from the offset on, and a key of another database has no page", async () => {
  expect(
    await run(readValuePage(redis, { database: 0, key: "user:1" }, { offset: 1 })),
  ).toMatchObject({
    type: "string",
    length: 3,
    expiresAtMs: 99_999_999_999_999,
    items: [{ texts: [{ length: 2, start: "da" }], omittedTexts: 0 }],
  });
  expect(
    await run(readValuePage(redis, { database: 3, key: "user:1" }, { offset: 0 })),
  ).toBeUndefined();
});

const pageOf = (key, request) =>
  run(readValuePage(redis, { database: 0, key }, { offset: 0, ...request }));

test("a filter finds the fields of a large hash that contain a text, and the equal one comes first", async () => {
  const { items, matches } = await pageOf("wide", { filter: "f599" });
  expect([matches, items.length, items[0].texts[1].start]).toEqual([11, 11, "599"]);
});

test("a hash's value that its page cuts off can be read to its end", async () => {
  const [{ index, texts }] = (await pageOf("wide", { filter: "long" })).items;
  expect(texts[1].start.length).toBeLessThan(texts[1].length);
  const { items } = await pageOf("wide", { text: { index, name: "long", position: 1 } });
  expect(items[0].texts[0].start).toBe(`${"x".repeat(6_000)}end`);
});

test("a stream's page has its groups and their consumers", async () => {
  expect((await pageOf("events")).groups).toMatchObject([
    { name: "mail", pending: 1, undelivered: 1, consumers: [{ name: "ada", pending: 1 }] },
  ]);
});

test("a search finds each key once, although the primary crashes during it", async () => {
  const { sim, run, connect, primary } = await startAgents(3);
  await run(connect().call(["MSET", ...range(4_000).flatMap((key) => [key, 1])]));
  const first = primary();
  const keys = RedisKeys.visit(sim.peers.find((each) => each !== first).peer, "redis");
  const steps = searchKeys(keys, { database: 0, pattern: "*", type: "" });
  const { value: before } = await run(steps.next());
  sim.crash(first);
  const after = (await run(Array.fromAsync(steps))).flat();
  expect([before.length > 0, after.length > 0]).toEqual([true, true]);
  expect(before.length + after.length).toBe(4_000);
});
