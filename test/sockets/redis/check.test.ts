// `gossip redis check` against an agent. test/engines/redis-copy.test.ts runs it against Valkey and Redis.

import { expect, test } from "vitest";
import { gossip } from "../../support/command.js";
import { startRedisServers } from "../../support/redis/servers.js";

test("the check estimates the size of the keys within a fifth, and fails if they exceed the limit", async () => {
  const { client, addresses } = await startRedisServers(1);
  const items = Array.from({ length: 4_000 }, (_, index) => `item number ${index}`);
  await client.pipeline([
    ["RPUSH", "list", ...items],
    ["SADD", "set", ...items],
    ["HSET", "hash", ...items],
    ["ZADD", "zset", ...items.flatMap((item, score) => [score, item])],
    ...items.slice(0, 500).map((item) => ["SET", item, "x".repeat(2_000)]),
  ]);
  const [, used] = /used_memory:(\d+)/.exec(await client.call("INFO", "memory"));
  const url = `redis://${addresses[0]}`;
  const { code, stdout } = await gossip(["redis", "check", url, "--redis-max-bytes", "1MiB"]);
  const ratio = (/about ([\d.]+) MiB/.exec(stdout)[1] * 2 ** 20) / used;
  expect([code, Math.abs(ratio - 1) < 0.2]).toEqual([1, true]);
  expect(stdout).toContain("does not fit: give all agents --redis-max-bytes 4MiB");
});
