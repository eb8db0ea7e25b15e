// Opens the Redis keys that the releases stored. samples.ts records them.

import { cpSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { startAgent } from "../support/agent.js";
import { gossip } from "../support/command.js";
import { testFolder } from "../support/folder.js";
import { connectTo } from "../support/redis/servers.js";
import { checkRedisKeys, checkRedisStream } from "./redis-keys.js";
import { samplesOf } from "./sample-files.js";

/** Release 0.11.0, which kept the keys in an ordinary store, and had no streams. */
const ORDINARY_STORE = "bdc4338";

async function checkSample(client, release: string): Promise<void> {
  await checkRedisKeys(client);
  if (release !== ORDINARY_STORE) await checkRedisStream(client);
}

async function startRedis(...flags: string[]) {
  const agent = await startAgent(["--redis", "127.0.0.1:0", "--cluster", "sample", ...flags]);
  onTestFinished(() => agent[Symbol.asyncDispose]());
  const { redis } = await agent.says(/^Redis protocol on/);
  return { admin: agent.admin, client: await connectTo(redis) };
}

test.each(samplesOf("stopped-redis", "crashed-redis"))(
  "the $kind of $release opens with all its keys and expiry times",
  async ({ folder, release }) => {
    const dataDir = testFolder();
    cpSync(folder, dataDir, { recursive: true });
    await checkSample((await startRedis("--data-dir", dataDir)).client, release);
  },
);

test("after the keys of release 0.11.0 have moved, their old store is no longer listed", async () => {
  const dataDir = testFolder();
  const { folder } = samplesOf("stopped-redis").find(({ release }) => release === ORDINARY_STORE);
  cpSync(folder, dataDir, { recursive: true });
  const { admin, client } = await startRedis("--data-dir", dataDir);
  await checkRedisKeys(client);
  const listed = async () =>
    JSON.parse((await gossip(["stores", "--json", "--admin", admin])).stdout);
  await expect.poll(listed).toMatchObject({ stores: [{ name: "redis", shards: 1 }] });
});

test.each(samplesOf("exported-redis"))(
  "the $kind of $release is imported with all its keys and expiry times",
  async ({ folder, release }) => {
    const { admin, client } = await startRedis("--admin-stores");
    const input = readFileSync(join(folder, "redis.jsonl"), "utf8");
    const imported = await gossip(["store", "import", "redis", "--admin", admin], { input });
    expect(imported).toMatchObject({ code: 0 });
    await checkSample(client, release);
  },
);
