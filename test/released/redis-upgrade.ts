// Replaces three agents without disks while clients use their Redis ports. Each build is the primary for the other.

import { deepEqual, match } from "node:assert/strict";
import type { BuiltRevision } from "../../scripts/revision.js";
import { RespClient } from "../support/redis/resp-client.js";
import { gossip, outputOf, settle, startAgent } from "./build.js";
import { checkRedisKeys, writeRedisKeys } from "./redis-keys.js";
import { RedisLoad } from "./redis-load.js";

type Agent = Awaited<ReturnType<Agents["start"]>>;

/** An old primary would let the field outlive its lifetime. */
const EXPIRING_FIELD = ["HSETEX", "tokens", "EX", 60, "FIELDS", 1, "a", "b"];

export async function rollRedis(release: BuiltRevision, build: BuiltRevision): Promise<void> {
  await using agents = new Agents();
  const old = [await agents.start(release)];
  await withClient(old[0], writeRedisKeys);
  await agents.load.add(old[0].redis);
  for (let count = 0; count < 2; count += 1) old.push(await agents.add(release));

  const fresh = [await agents.add(build)];
  await agents.end(old.pop(), "SIGTERM");
  fresh.push(await agents.add(build));
  await agents.movePrimaryFrom(old);
  await withClient(fresh[0], async (client) => {
    match(await client.call(...EXPIRING_FIELD), /^-ERR .* release 0.12.0/);
  });
  const primary = await agents.movePrimaryFrom(fresh);
  await agents.end(primary, "SIGKILL");
  fresh.push(await agents.add(build));
  await agents.end(
    old.find((agent) => agent !== primary),
    "SIGTERM",
  );

  await agents.load.finish();
  await withClient(fresh[0], async (client) => {
    for (const pattern of ["counter", "log:*", "last:*"]) {
      const [, ...keys] = await client.call("KEYS", pattern);
      await client.call("DEL", ...keys.map((key) => key.slice(1)));
    }
    await checkRedisKeys(client);
    deepEqual(await client.pipeline(["SELECT 9", EXPIRING_FIELD]), ["+OK", ":1"]);
  });
}

async function withClient(agent: Agent, use: (client: RespClient) => Promise<void>) {
  const client = await RespClient.connect(agent.redis);
  await use(client).finally(() => client.socket.destroy());
}

class Agents implements AsyncDisposable {
  readonly load = new RedisLoad();
  readonly #running = new Set<Agent>();

  async start(build: BuiltRevision) {
    const seeds = Array.from(this.#running).flatMap(({ address }) => ["--seed", address]);
    // A long timeout, because a busy machine can stall a process for seconds.
    const flags = ["--redis", "127.0.0.1:0", "--probe-timeout", "10s", ...seeds];
    const started = await startAgent(build, flags);
    const line = await started.child.lines.next((text) => text.includes('"redis":'));
    const agent = { ...started, build, redis: JSON.parse(line).redis };
    this.#running.add(agent);
    return agent;
  }

  /** Starts an agent, and its clients. */
  async add(build: BuiltRevision) {
    const agent = await this.start(build);
    await this.load.add(agent.redis);
    await this.load.progress();
    return agent;
  }

  /** Stops an agent's clients, as a deploy does, and then the agent. */
  async end(agent: Agent, signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    await this.load.remove(agent.redis);
    // Only a crash needs the backup beforehand.
    if (signal === "SIGKILL") await this.#primary();
    this.#running.delete(agent);
    agent.child.kill(signal);
    await agent.child.ended;
    await this.load.progress();
  }

  /** Moves the primary away from these agents, lets all clients use it there, and returns it. */
  async movePrimaryFrom(agents: readonly Agent[]): Promise<Agent> {
    for (const agent of agents) await command(agent, "cordon");
    await settle(async () => (agents.includes(await this.#primary()) ? ["the primary stays"] : []));
    await this.load.progress();
    const primary = await this.#primary();
    for (const agent of agents) await command(agent, "uncordon");
    return primary;
  }

  /** Waits until the keys have a primary and a backup, and returns the primary. */
  async #primary(): Promise<Agent> {
    const agents = [...this.#running];
    let primary: Agent | undefined;
    await settle(async () => {
      const output = await command(agents[0], "stores", "--json");
      const [{ shares, shardsWithoutBackup }] = JSON.parse(output).stores;
      const share = shares.find(({ heldShards }) => heldShards === 1);
      primary = agents.find(({ address }) => address === share?.address);
      return primary && shardsWithoutBackup === 0 ? [] : [`the store has not settled: ${output}`];
    });
    return primary;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(Array.from(this.#running, ({ child }) => child.stop()));
  }
}

function command({ build, admin }: Agent, ...argv: string[]): Promise<string> {
  return outputOf(gossip(build, [...argv, "--admin", admin]));
}
