// The demo's Redis client, which is ioredis as published. Only the demo loads this file.

import { setTimeout as sleep } from "node:timers/promises";
import { thrownText } from "gossip/internal/peer.js";
import { Redis } from "ioredis";
import { CommandFailed } from "../common/command-failed.js";
import type { DemoAgent } from "./demo-agent.js";

const JOB_MS = 4;

/** Connects ioredis to the Redis port of one demo process, runs `act`, and disconnects. */
export async function withRedisClient<T>(
  agent: DemoAgent,
  act: (client: Redis) => Promise<T>,
): Promise<T> {
  const address = await agent.call("serveRedis");
  // Never reconnect, so that a lost connection fails the step at once.
  const client = new Redis(`redis://${address}`, { retryStrategy: () => null });
  // A connection's error also rejects its commands.
  client.on("error", () => {});
  try {
    return await act(client);
  } catch (error) {
    const message = `${agent.name} failed in the middle of the demo: ${thrownText(error)}`;
    throw new CommandFailed(message, { cause: error });
  } finally {
    client.disconnect();
  }
}

/** Works through a list of jobs, as a queue's worker does, and returns the jobs in the order in which they ran. */
export async function runJobs(client: Redis, queue: string): Promise<string[]> {
  const done: string[] = [];
  for (let job = await client.lpop(queue); job !== null; job = await client.lpop(queue)) {
    await sleep(JOB_MS);
    done.push(job);
  }
  return done;
}
