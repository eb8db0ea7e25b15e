// `gossip agent --redis`, as its operator sees it.

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { startAgent } from "../../support/agent.js";
import { gossip } from "../../support/command.js";
import { testFolder } from "../../support/folder.js";
import { connectTo } from "../../support/redis/servers.js";

async function startRedisAgent(flags = []) {
  const agent = await startAgent(["--redis", "127.0.0.1:0", "--admin-stores", ...flags]);
  onTestFinished(() => agent[Symbol.asyncDispose]());
  const { redis } = await agent.says(/^Redis protocol on/);
  const run = (...words) => gossip([...words, "--admin", agent.admin]);
  return { agent, redis, run, client: await connectTo(redis) };
}

test("the metrics and the doctor name a refused command, and gossip check fails", async () => {
  const { agent, client, run } = await startRedisAgent();
  await startRedisAgent(["--seed", agent.address]);
  await client.pipeline(["SET a 1", "DUMP a", ["EVAL", "return 1", 0]]);
  const metrics = await (await fetch(`http://${agent.admin}/metrics`)).text();
  expect(metrics).toContain('gossip_redis_commands_total{command="eval"} 1');
  expect(metrics).toContain('gossip_redis_refusals_total{kind="DUMP"} 1');
  expect(metrics).toContain("gossip_redis_connections 1");
  expect((await run("doctor")).stdout).toMatch(/warning +redis-refusals .*refused DUMP/);
  const check = await gossip(["check"], { env: { GOSSIP_SEEDS: agent.address } });
  expect(check).toMatchObject({ code: 1, stdout: expect.stringMatching(/redis-refusals/) });
});

test("keys survive a kill with a data directory, and an export carries them to another cluster", async () => {
  const flags = ["--data-dir", testFolder()];
  const first = await startRedisAgent(flags);
  await first.client.pipeline([
    "SET greeting hello EX 1000",
    "HSET user name \xff",
    "SELECT 2",
    "INCR n",
  ]);
  first.agent.signal("SIGKILL");
  await first.agent.ended();
  const { run } = await startRedisAgent(flags);
  expect((await run("store", "get", "redis", "greeting")).stdout).toContain("hello");
  const input = (await run("store", "export", "redis")).stdout;
  const other = await startRedisAgent();
  const imported = await gossip(["store", "import", "redis", "--admin", other.agent.admin], {
    input,
  });
  expect(imported).toMatchObject({ code: 0 });
  const replies = await other.client.pipeline([
    "TTL greeting",
    "HGET user name",
    "SELECT 2",
    "INCR n",
  ]);
  expect(replies).toEqual([expect.stringMatching(/^:\d{3,4}$/), "$\xff", "+OK", ":2"]);
});

test("an agent with --redis-hold false serves the keys that others hold, whatever its memory", async () => {
  const { agent, run } = await startRedisAgent();
  const seed = ["--seed", agent.address];
  await startRedisAgent(seed);
  const tooLarge = ["--redis-max-bytes", "9000GiB"];
  const worker = await startRedisAgent([...seed, "--redis-hold", "false", ...tooLarge]);
  expect(await worker.client.pipeline(["SET a 1", "INCR a"])).toEqual(["+OK", ":2"]);
  const [{ holders, commands }] = JSON.parse((await run("stores", "--json")).stdout).stores;
  expect([holders.length, holders.includes(worker.agent.address), commands]).toEqual([2, false, 2]);
  expect((await run("doctor")).stdout).not.toContain("no member holds it");
});

test("an agent reads the password and store options from its config, and exits if its port is in use", async () => {
  const folder = testFolder();
  const [config, password] = [join(folder, "agent.yaml"), join(folder, "password")];
  writeFileSync(password, "secret\n");
  writeFileSync(config, `redisPasswordFile: ${password}\nstores: { redis: { whenFull: evict } }`);
  const { agent, client, redis } = await startRedisAgent(["--config", config]);
  expect(await client.pipeline(["PING", "AUTH secret", "INFO memory"])).toEqual([
    expect.stringMatching(/^-NOAUTH/),
    "+OK",
    expect.stringContaining("allkeys-lru"),
  ]);
  const second = await gossip(["agent"], { env: { GOSSIP_REDIS: redis } });
  expect(second).toMatchObject({ code: 1, stderr: expect.stringMatching(/in use.*GOSSIP_REDIS/) });
  agent.signal("SIGTERM");
  expect(await agent.ended()).toBe(0);
});

test.each([
  ["a switch as the address", "none", "secret", /or be left out/],
  ["a URL as the address", "redis://:secret@127.0.0.1:6379", "secret", /:\/\/\[hidden\]@127/],
  ["a second line in the password file", "127.0.0.1:0", "secret\nolder\n", /more than one line/],
])("%s is refused, and no password is printed", async (_, address, password, message) => {
  const file = join(testFolder(), "password");
  writeFileSync(file, password);
  const flags = ["--redis", address, "--redis-password-file", file];
  const { code, stderr } = await gossip(["agent", "--check", ...flags]);
  expect(code).not.toBe(0);
  expect(stderr).toMatch(message);
  expect(stderr).not.toContain("secret");
});
