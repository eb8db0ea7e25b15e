// No command may end an agent with a small heap.
// @module-tag release

import Redis from "ioredis";
import { expect, onTestFinished, test } from "vitest";
import { startAgent } from "../../support/agent.js";
import { connectTo, startRedisServers } from "../../support/redis/servers.js";
import { findWholeCommands, KINDS, wordsOf } from "../../support/redis/whole-commands.js";

/** For each command, one of these sizes is not far below the size at which it is refused. */
const SIZES = [140_000, 280_000, 560_000];
const STEP = 5_000;
/** The last is Valkey's own refusal of LCS. */
const REFUSAL = /gossip refuses|^OOM|^ERR Insufficient memory/;

async function startSmallAgents() {
  const setup = { env: { NODE_OPTIONS: "--max-old-space-size=256" } };
  const agents = [];
  for (const _ of [0, 1, 2]) {
    const seeds = agents.flatMap(({ address }) => ["--seed", address]);
    const agent = await startAgent(["--redis", "127.0.0.1:0", ...seeds], setup);
    onTestFinished(() => agent.signal("SIGKILL"));
    agents.push({ ...agent, redis: (await agent.says(/^Redis protocol on/)).redis });
  }
  return agents;
}

test.each(Object.keys(KINDS))(
  "with a heap of 256 MiB and a store up to full, each command on a whole %s gets a reply or a refusal",
  { timeout: 1_800_000 },
  async (kind) => {
    const { client } = await startRedisServers(1);
    const { found } = await findWholeCommands((commands) => client.pipeline(commands), [kind]);
    const agents = await startSmallAgents();
    const redis = new Redis(`redis://${agents[2].redis}`, { retryStrategy: null });
    onTestFinished(() => redis.disconnect());
    const [script, sizeCommand] = KINDS[kind];
    const sizeOf = () => redis.call(sizeCommand, "large").catch(() => 0);
    const run = ([name, ...args]) =>
      redis.callBuffer(name, ...args).then(
        () => true,
        ({ message }) => !expect(message, `${name} ${args}`).toMatch(REFUSAL),
      );
    const fill = async (size) => {
      await redis.del("large");
      if (await redis.copy("spare", "large")) return;
      for (let at = 0; at < size; at += STEP) await redis.eval(script, 1, "large", at, STEP);
    };
    let ballastCount = 0;
    const addBallast = () => run(["SETRANGE", `ballast${ballastCount++}`, 2 ** 20, "x"]);
    while (ballastCount < 100) await addBallast();
    const shrinking = new Set();
    for (const size of SIZES) {
      await redis.del("spare");
      await fill(size);
      await run(["COPY", "large", "spare"]);
      const whole = await sizeOf();
      // Filling a collection takes long, and these commands handle no item.
      const commands = found.filter(
        ({ name }) => size === SIZES[0] || !/^(del|unlink|rename)/.test(name),
      );
      for (const { name, form } of commands) {
        await run(wordsOf(name, form, "large"));
        await redis.del("target");
        if ((await sizeOf()) >= whole) continue;
        shrinking.add(name);
        await fill(size);
      }
    }
    while (await addBallast());
    // A full store could not be filled again.
    for (const { name, form } of found.filter(({ name }) => !shrinking.has(name)))
      await run(wordsOf(name, form, "large"));
    for (const agent of agents)
      expect(await (await connectTo(agent.redis)).call("EXISTS", "ballast0")).toBe(":1");
  },
);
