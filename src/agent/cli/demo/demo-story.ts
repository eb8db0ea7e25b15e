// The script of the demo. Each step runs an action, and waits until the processes confirm its effect.

import { setTimeout as sleep } from "node:timers/promises";
import { CommandFailed } from "../common/command-failed.js";
import { formatDuration } from "../output/output.js";
import type { DemoAgent } from "./demo-agent.js";
import { type DemoCast, NAMES } from "./demo-cluster.js";
import type { PrintEvent } from "./demo-output.js";

/**
 * The timeout of one demo step, which takes a second or two on an idle machine. The first step that times out ends the
 * demo.
 */
const STEP_TIMEOUT_MS = 60_000;
const POLL_PERIOD_MS = 20;
const SESSIONS = 200;
const JOBS = 100;

/** The processes, output and pacing that the demo script uses. */
export interface Stage {
  readonly cast: DemoCast;
  readonly tell: PrintEvent;
  /** The pause before each part of the demo, so that viewers can follow. */
  readonly pauseMs: number;
  /** Aborts when the user ends the demo. */
  readonly quit: AbortSignal;
}

/**
 * Runs the demo's script one time from start to end. When the script is repeated, it reuses the processes that are
 * still running.
 */
export async function playRound(stage: Stage, round: number): Promise<void> {
  const { cast } = stage;
  const { scene, step } = narrator(stage, round);
  const everyone = <T>(act: (agent: DemoAgent) => Promise<T>) => Promise.all(cast.running.map(act));
  const start = async (names: readonly string[]): Promise<void> => {
    await Promise.all(names.map((name) => cast.start(name, round)));
    const lists = cast.agents.map(async (agent) => {
      agent.listed = await agent.call("lists", NAMES.length);
    });
    await Promise.all(lists);
  };

  await scene(
    round === 1
      ? "bob, carol, dave and erin start; all that they know is alice's address."
      : "erin starts again, and joins.",
  );
  await step("join", "everyone lists all five", () => start(NAMES.slice(round === 1 ? 1 : -1)));

  const [alice, bob, erin] = [cast.get("alice"), cast.get("bob"), cast.get("erin")];
  const release = String(round + 1);
  await scene(`bob changes his info: release=${release}.`);
  await step("update", "everyone has heard of it", async () => {
    await bob.call("setRelease", release);
    await everyone((agent) => agent.call("seesRelease", bob.address, release));
  });

  await scene(`bob publishes release ${release} on the topic "deploys".`);
  await step("message", "all five have the message", async () => {
    await bob.call("publish", release);
    await everyone((agent) => agent.call("receives", release));
  });

  await scene('alice asks everyone "who".');
  await step("question", "all five have answered with their names", async () => {
    const names = await alice.call("askAll");
    if (!NAMES.every((name) => names.includes(name))) throw wrong(`only ${names} answered`);
  });

  await scene(`erin sets the flag checkout=${release} in the map "flags".`);
  await step("flag", "all five read the flag", async () => {
    await erin.call("setFlag", release);
    await everyone((agent) => agent.call("readsFlag", release));
  });

  const name = await playCrash(stage, round);

  await scene(`${name} starts again at the same address.`);
  await step("return", `${name} is back on every list`, () => start([name]));

  await scene("erin is told to leave.");
  await step("leave", "those who stay know that she left, and did not crash", async () => {
    await erin.end("leave");
    await everyone((agent) => agent.call("seesStatus", erin.address, "left"));
  });
}

/** Writes sessions, a Redis key and jobs, kills a process, and checks what survives. Returns the killed process's name. */
async function playCrash(stage: Stage, round: number): Promise<string> {
  const { cast } = stage;
  const { scene, step } = narrator(stage, round);
  const everyone = <T>(act: (agent: DemoAgent) => Promise<T>) => Promise.all(cast.running.map(act));
  const alice = cast.get("alice");
  const users = Array.from({ length: SESSIONS }, (_, index) => `user-${round}-${index}`);
  await scene(`${SESSIONS} users log in at alice, who puts them into the store "sessions".`);
  await step("login", "each session is kept at two processes", () => alice.call("logIn", users));

  const victim = await withStepTimeout("the singleton runs", singletonHolder(cast));
  const { name, address } = victim;
  // Load the client only now, so that the other commands start without it.
  const { runJobs, withRedisClient } = await import("./demo-redis.js");
  const [key, greeting] = [`greeting:${round}`, `hello from ${name}`];
  await scene(`The Redis client ioredis connects to ${name}, and sends SET ${key} "${greeting}".`);
  await step("redis-write", `${name} has answered OK`, () =>
    withRedisClient(victim, (client) => client.set(key, greeting)),
  );

  const [queue, jobs] = [`jobs:${round}`, users.slice(0, JOBS).map((user) => `mail ${user}`)];
  await scene(`It adds ${JOBS} jobs to a queue, for a worker at alice.`);
  await step("jobs-added", "the jobs are kept at two processes", () =>
    withRedisClient(victim, (client) => client.rpush(queue, ...jobs)),
  );

  await scene(
    `While the jobs run, ${name} is killed (kill -9), with sessions and the singleton "billing".`,
  );
  await alice.call("serveRedis");
  const working = withRedisClient(alice, (client) => runJobs(client, queue));
  // A later step awaits the worker, and reports its failure.
  working.catch(() => {});
  await step("crash", `the other four have noticed that ${name} is dead`, async () => {
    await victim.end("kill");
    await everyone((agent) => agent.call("seesStatus", address, "failed"));
  });
  await step("singleton", "the singleton runs at another process", () => singletonHolder(cast));
  await step("sessions", `each of the four reads all ${SESSIONS} sessions`, async () => {
    const found = Math.min(...(await everyone((agent) => agent.call("countSessions", users))));
    if (found < SESSIONS) throw wrong(`only ${found} of ${SESSIONS} sessions are left`);
  });
  await step(
    "redis-read",
    `ioredis sends GET ${key} to alice, and gets "${greeting}"`,
    async () => {
      const found = await withRedisClient(alice, (client) => client.get(key));
      if (found !== greeting) throw wrong(`GET ${key} gave ${found}`);
    },
  );
  await step("jobs", `the worker has run each of the ${JOBS} jobs once, in order`, async () => {
    const done = await working;
    if (done.join() !== jobs.join()) throw wrong(`the worker ran these jobs: ${done}`);
  });
  return name;
}

/**
 * Returns two functions: `scene` announces what the demo does next, and `step` runs an action and prints its outcome.
 * Each step reports the time since the latest announcement.
 */
function narrator({ cast, tell, pauseMs, quit }: Stage, round: number) {
  let startMs = 0;
  return {
    async scene(text: string): Promise<void> {
      await sleep(pauseMs, undefined, { signal: quit });
      tell({ type: "scene", text });
      startMs = performance.now();
    },
    async step(step: string, text: string, act: () => Promise<unknown>): Promise<void> {
      await withStepTimeout(text, act());
      const afterMs = performance.now() - startMs;
      tell({ type: "step", step, round, text, afterMs, agents: cast.agents });
    },
  };
}

async function singletonHolder(cast: DemoCast): Promise<DemoAgent> {
  while (cast.running.length > 0) {
    for (const agent of cast.running) if (await agent.call("runsSingleton")) return agent;
    await sleep(POLL_PERIOD_MS);
  }
  throw wrong("no process is left");
}

/** Rejects if `outcome` takes too long. `text` says what should have happened. */
export function withStepTimeout<T>(text: string, outcome: Promise<T>): Promise<T> {
  const late = sleep(STEP_TIMEOUT_MS, undefined, { ref: false }).then(() => {
    const within = formatDuration(STEP_TIMEOUT_MS);
    throw wrong(`timed out after ${within} while waiting until ${text}`);
  });
  return Promise.race([outcome, late]);
}

function wrong(what: string): CommandFailed {
  return new CommandFailed(`${what}: on a busy machine, run the demo again`);
}
