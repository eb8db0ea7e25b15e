// Compares the figures of the admin API and of the metrics with those of INFO.

import { peerMetrics } from "gossip/metrics";
import { expect, test } from "vitest";
import { startRedisServers } from "../../support/redis/servers.js";
import { clientOf, serve } from "../admin/clients.js";

const PAGE = "x".repeat(10_000);

test.each([
  ["refuse", "noeviction"],
  ["evict-expiring", "volatile-lru"],
  ["evict", "allkeys-lru"],
])("with whenFull %s, the store's figures are those of INFO", async (whenFull, policy) => {
  const { peers, client } = await startRedisServers(2, { store: { maxBytes: 100_000, whenFull } });
  for (let key = 0; key < 30; key += 1) await client.call("SET", key, PAGE, "EX", 100);
  await client.pipeline(["GET absent", "GET absent", "GET absent", "GET 0", "GET 29"]);
  const text = await client.call("INFO", "all");
  const info = (name) => Number(new RegExp(`^${name}(\\d+)`, "m").exec(text)?.[1] ?? 0);
  expect(text).toContain(`maxmemory_policy:${policy}`);
  expect(info("evicted_keys:") > 0).toBe(whenFull !== "refuse");

  const admin = clientOf(await serve(peers[1]), "connect");
  const [store] = (await admin.listStores({})).stores;
  expect(store).toMatchObject({
    whenFull,
    keys: info("db0:keys="),
    evictions: info("evicted_keys:"),
    hits: 1,
    misses: 4,
  });
  expect([info("keyspace_hits:"), info("keyspace_misses:")]).toEqual([1, 4]);
  expect(store.commands).toBe(info("total_commands_processed:"));

  const metrics = (await Promise.all(peers.map((peer) => peerMetrics(peer).metrics()))).join("");
  const total = (name) =>
    metrics
      .matchAll(new RegExp(`^gossip_store_${name}_total\\{store="redis"\\} (\\d+)`, "gm"))
      .reduce((sum, [, count]) => sum + Number(count), 0);
  expect(["evictions", "refused_writes", "hits", "misses"].map(total)).toEqual(
    ["evicted_keys:", "errorstat_OOM:count=", "keyspace_hits:", "keyspace_misses:"].map(info),
  );
  expect(metrics).toContain(`gossip_store_when_full{store="redis",policy="${whenFull}"} 1`);

  const { primary, commands } = await admin.getRedisStatus({});
  expect(primary).toBe(store.shares.find(({ heldShards }) => heldShards === 1).address);
  expect(commands.find(({ name }) => name === "get").calls).toBe(info("cmdstat_get:calls="));
});
