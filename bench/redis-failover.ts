// The longest wait of a write to a small key, while the primary of a large Redis store is deployed, and then killed.
//   --gib 2.5     the store's size. The machine needs four times as much memory.
//   --only list   some of: keys, list, sorted-set, stream

import { execFile } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs, promisify } from "node:util";
import { Redis } from "ioredis";
import { startRedisAgent } from "./support/agent.js";
import { chosenParts, printColumns } from "./support/report.js";

const { values: flags } = parseArgs({
  options: { gib: { type: "string", default: "2.5" }, only: { type: "string" } },
});
const BYTES = Number(flags.gib) * 2 ** 30;
const ITEMS_A_COMMAND = 200;
const WRITE_PERIOD_MS = 20;
const [VALUE, JOB] = ["v".repeat(200), "j".repeat(1_100)];

/** For each shape, the commands that add the items with these numbers. */
const SHAPES = {
  keys: (numbers) => [["MSET", ...numbers.flatMap((number) => [`key:${number}`, VALUE])]],
  list: (numbers) => [["RPUSH", "large", ...numbers.map(() => JOB)]],
  "sorted-set": (numbers) => [
    ["ZADD", "large", ...numbers.flatMap((number) => [number, `${number}${JOB}`])],
  ],
  stream: (numbers) => numbers.map(() => ["XADD", "large", "*", "job", JOB]),
};
const COUNTS = { keys: "DBSIZE", list: "LLEN", "sorted-set": "ZCARD", stream: "XLEN" };

class Cluster {
  readonly agents = new Set();

  async start() {
    const limit = `--redis-max-bytes=${Math.ceil(1.2 * BYTES)}`;
    const agent = await startRedisAgent([...this.agents], limit);
    const client = new Redis(`redis://${agent.redis}`, { retryStrategy: null });
    this.agents.add(Object.assign(agent, { client }));
  }

  /** Clients leave first, so that only the cluster's waits count. */
  async replace(agent, signal) {
    this.agents.delete(agent);
    await agent.client.quit();
    agent.kill(signal);
    await agent.ended;
    await this.start();
    await this.primary();
  }

  /** Resolves once the primary has a backup. */
  async primary() {
    for (; ; await sleep(1_000)) {
      const [{ admin }] = this.agents;
      const words = ["dist/cli/main.js", "stores", "--json", `--admin=${admin}`];
      const { stdout } = await promisify(execFile)(process.execPath, words);
      const [{ shares, shardsWithoutBackup }] = JSON.parse(stdout).stores;
      const share = shares.find(({ heldShards }) => heldShards === 1);
      const primary = this.agents.values().find(({ address }) => address === share?.address);
      if (primary !== undefined && shardsWithoutBackup === 0) return primary;
    }
  }

  /** Runs a command again and again, at each agent in turn. Returns the longest wait, or fails with the command. */
  async repeat(signal, run) {
    let longestMs = 0;
    for (let turn = 0; !signal.aborted; turn++) {
      const startMs = performance.now();
      await run([...this.agents][turn % this.agents.size].client);
      longestMs = Math.max(longestMs, performance.now() - startMs);
      await sleep(WRITE_PERIOD_MS);
    }
    return longestMs;
  }

  async [Symbol.asyncDispose]() {
    for (const { client } of this.agents) client.disconnect();
    await Promise.all(this.agents.values().map((agent) => agent.stop()));
  }
}

async function measure(shape, commandsOf) {
  await using cluster = new Cluster();
  while (cluster.agents.size < 3) await cluster.start();
  let added = 0;
  function add(client, length) {
    const commands = commandsOf(Array.from({ length }, () => added++));
    return Promise.all(commands.map((words) => client.call(...words)));
  }

  const { client: filler } = await cluster.primary();
  while ((await usedBytes(filler)) < BYTES)
    await Promise.all(Array.from({ length: 20 }, () => add(filler, ITEMS_A_COMMAND)));

  async function replacePrimary(name, signal) {
    const primary = await cluster.primary();
    const [end, startMs] = [new AbortController(), performance.now()];
    const [longestMs, longestAddMs] = await Promise.all([
      cluster.repeat(end.signal, (client) => client.incr("visits")),
      cluster.repeat(end.signal, (client) => add(client, 1)),
      cluster.replace(primary, signal).finally(() => end.abort()),
    ]);
    return {
      [`${name}: longest wait of another key, ms`]: longestMs,
      [`${name}: longest wait of a new item, ms`]: longestAddMs,
      [`${name}: until the new backup is whole, s`]: (performance.now() - startMs) / 1_000,
    };
  }
  const deploy = await replacePrimary("deploy", "SIGTERM");
  const kill = await replacePrimary("kill -9", "SIGKILL");

  const { client } = await cluster.primary();
  await client.del("visits");
  const found = await client.call(COUNTS[shape], shape === "keys" ? [] : ["large"]);
  if (found !== added) throw new Error(`${added} items were added, but the store has ${found}`);
  return { items: added, ...deploy, ...kill };
}

async function usedBytes(client) {
  return Number(/used_memory:(\d+)/.exec(await client.info("memory"))[1]);
}

const columns = {};
for (const [shape, commandsOf] of chosenParts(SHAPES, flags.only))
  columns[shape] = await measure(shape, commandsOf);
printColumns(columns);
