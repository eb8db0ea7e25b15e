// Tests what the dashboard and `gossip store` read of the Redis keys, at a simulated agent.

import { beforeAll, expect, test } from "vitest";
import { range, startAgents } from "../../../test/simulated/redis/agents.js";
import { readValuePage, searchKeys } from "./key-search.js";
import { RedisKeys } from "./redis-keys.js";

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
  const pageAt = (offset) => run(readValuePage(redis, { database: 0, key: "jobs" }, offset));
  const { items, pageLength, ...first } = await pageAt(0);
  expect(first).toEqual({ type: "list", length: 250, expiresAtMs: undefined });
  expect(items.length).toBeLessThan(250);
  for (let offset = pageLength; offset < 250; offset += pageLength)
    items.push(...(await pageAt(offset)).items);
  expect(items.map(({ texts }) => Number(texts[0].start))).toEqual(range(250));
});

test("a string's page has its expiry and its bytes from the offset on, and a key of another database has no page", async () => {
  expect(await run(readValuePage(redis, { database: 0, key: "user:1" }, 1))).toMatchObject({
    type: "string",
    length: 3,
    expiresAtMs: 99_999_999_999_999,
    items: [{ texts: [{ length: 2, start: "da" }], omittedTexts: 0 }],
  });
  expect(await run(readValuePage(redis, { database: 3, key: "user:1" }, 0))).toBeUndefined();
});
