// Topics and requests beside NATS and Redis, with one client a process and payloads of 100 bytes.
// `http2` is a bare echo over node:http2. Needs nats-server and redis-server, which it starts on loopback.
// The systems take short turns, and each figure is a median of the rounds.
// `gossip-pubsub` is our client with the shape of ioredis. `SYSTEM@BUILD` is ours in another revision, or in a folder.
//   --only topics,latency,requests
//   --systems gossip,gossip-unretained,gossip-pubsub,nats,redis,http2   --processes 3,8
//   --values bytes,json   --rounds 8   --messages 100000   --requests 1000 (both in each round)
//   --profile FOLDER (writes CPU profiles of our processes)

import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import type { Child } from "../test/support/child.js";
import { callAll, ProcessCluster } from "../test/support/process-cluster.js";
import { startBroker } from "./messages/brokers.js";
import { checkoutOf } from "./support/builds.js";
import { chosenParts, printTable } from "./support/report.js";
import { median } from "./support/statistics.js";
import { inTurns, pairedRatio } from "./support/turns.js";
import { warmUp } from "./support/warm-up.js";

const { values: flags } = parseArgs({
  options: {
    only: { type: "string" },
    systems: { type: "string", default: "gossip,gossip-unretained,gossip-pubsub,nats,redis,http2" },
    processes: { type: "string", default: "3,8" },
    values: { type: "string", default: "bytes,json" },
    rounds: { type: "string", default: "8" },
    messages: { type: "string", default: "100000" },
    requests: { type: "string", default: "1000" },
    profile: { type: "string" },
  },
});
const SYSTEMS = flags.systems.split(",");
const MESSAGES = Number(flags.messages);
const REQUESTS = Number(flags.requests);
const ROUNDS = Number(flags.rounds);
/** The pauses between two messages of a steady publisher. */
const PAUSES_MS = [20, 3, 1];
const STEADY_TURN_MS = 500;
const ONE_REQUEST = "time of one request, µs";

/** By row and system: the figure of each round. */
const figures = new Map<string, Map<string, number[]>>();

function record(row: string, system: string, value: number): void {
  const bySystem = figures.get(row) ?? new Map<string, number[]>();
  figures.set(row, bySystem.set(system, [...(bySystem.get(system) ?? []), value]));
}

/** The processes of one system. */
interface Team {
  readonly system: string;
  readonly first: Child;
  readonly others: readonly Child[];
  stop(): Promise<void>;
}

async function startTeam(system: string, values: string, count: number): Promise<Team> {
  const broker = await startBroker(system);
  const isProfiled = flags.profile !== undefined && broker === undefined;
  const execArgv = isProfiled ? ["--cpu-prof", `--cpu-prof-dir=${flags.profile}`] : [];
  const [name = "", build = "gossip"] = system.split("@");
  const library = pathToFileURL(`${await checkoutOf(build)}/dist/index.js`).href;
  const program = new URL("messages/host.ts", import.meta.url);
  const all = new ProcessCluster(program, [name, values, library], { execArgv }).fork(count);
  const [first, ...others] = all;
  const address = await first.call("connect", broker?.address);
  await callAll(others, "connect", address);
  await callAll(all, "waitFor", count);
  const stop = async (): Promise<void> => {
    // A process writes its profile only if it exits by itself. The call fails once it has.
    await Promise.allSettled(all.map((client) => client.call("exit")));
    await broker?.server.stop();
  };
  return { system, first, others, stop };
}

async function deliver({ first, others }: Team): Promise<number> {
  const ends = others.map((subscriber) => subscriber.call<number>("receive", MESSAGES));
  const start = first.call<number>("publish", MESSAGES);
  const [startMs, ...endsMs] = await Promise.all([start, ...ends]);
  return (1_000 * MESSAGES) / (Math.max(...endsMs) - startMs);
}

async function measureTopics(values: string, count: number): Promise<void> {
  const teams: Team[] = [];
  for (const system of SYSTEMS.filter((each) => each !== "http2")) {
    const team = await startTeam(system, values, count);
    await callAll(team.others, "subscribe");
    teams.push(team);
  }
  await warmUp(() => Promise.all(teams.map(deliver)));
  const row = `messages a second delivered to all, ${count} processes, ${values}`;
  await inTurns(teams, ROUNDS, async (team) => record(row, team.system, await deliver(team)));
  for (const team of teams) await team.stop();
}

/** The median latency of messages at a steady rate, and the CPU time that all clients spend on one. */
async function deliverSteadily({ first, others }: Team, count: number, pauseMs: number) {
  const cpuUs = async (): Promise<number> => {
    const times = await callAll<number>([first, ...others], "cpuUs");
    return times.reduce((sum, time) => sum + time);
  };
  const cpuBeforeUs = await cpuUs();
  const sentMs = await first.call<number[]>("publishSteadily", count, pauseMs);
  const latenciesUs: number[] = [];
  for (const subscriber of others) {
    await subscriber.call("receive", count);
    const arrivalsMs = await subscriber.call<number[]>("takeArrivals");
    latenciesUs.push(...arrivalsMs.map((atMs, index) => 1_000 * (atMs - sentMs[index])));
  }
  return { latencyUs: median(latenciesUs) ?? 0, cpuUs: ((await cpuUs()) - cpuBeforeUs) / count };
}

async function measureLatency(): Promise<void> {
  const teams: Team[] = [];
  for (const system of SYSTEMS.filter((each) => each !== "http2")) {
    const team = await startTeam(system, "bytes", 3);
    for (const subscriber of team.others) {
      await subscriber.call("subscribe");
      await subscriber.call("takeArrivals");
    }
    teams.push(team);
  }
  const rateOf = async (team: Team) => 1 / (await deliverSteadily(team, 2_500, 1)).cpuUs;
  await warmUp(() => Promise.all(teams.map(rateOf)));
  for (const pauseMs of PAUSES_MS) {
    const count = Math.ceil(STEADY_TURN_MS / pauseMs);
    await inTurns(teams, ROUNDS, async (team) => {
      const { latencyUs, cpuUs } = await deliverSteadily(team, count, pauseMs);
      record(`median latency, one message every ${pauseMs} ms, µs`, team.system, latencyUs);
      if (pauseMs === 1)
        record("CPU time of such a message, without brokers, µs", team.system, cpuUs);
    });
  }
  for (const team of teams) await team.stop();
}

async function measurePausedMember(system: string): Promise<void> {
  const { first, others, stop } = await startTeam(system, "bytes", 3);
  const subscribe = (channel: string) => first.call<number>("subscribe", channel);
  await subscribe("warm-up");
  record("time of a subscribe, ms", system, await subscribe("calm"));
  others[0].kill("SIGSTOP");
  const timesMs = [await subscribe("a"), await subscribe("b"), await subscribe("c")];
  record("the longest of three beside a paused member, ms", system, Math.max(...timesMs));
  others[0].kill("SIGCONT");
  await stop();
}

type Ask = (count: number, inFlight: number) => Promise<{ medianUs: number; perSecond: number }>;

async function measureRequests(): Promise<void> {
  const teams: (Team & { ask: Ask })[] = [];
  for (const system of SYSTEMS.filter((each) => /^(gossip|nats|http2)(@|$)/.test(each))) {
    const team = await startTeam(system, "bytes", 2);
    const address = await team.others[0].call("handle");
    const ask: Ask = (count, inFlight) => team.first.call("request", address, count, inFlight);
    await ask(1_000, 1);
    record("time of requests 1,000 to 3,000, µs", system, (await ask(2_000, 1)).medianUs);
    teams.push({ ...team, ask });
  }
  const ratesOf = (count: number, inFlight: number): Promise<number[]> =>
    Promise.all(teams.map(async ({ ask }) => (await ask(count, inFlight)).perSecond));
  await warmUp(() => ratesOf(20 * REQUESTS, 64));
  await warmUp(() => ratesOf(5 * REQUESTS, 1));
  await inTurns(teams, ROUNDS, async ({ system, ask }) => {
    record(ONE_REQUEST, system, (await ask(REQUESTS, 1)).medianUs);
    record("requests a second, 64 in flight", system, (await ask(10 * REQUESTS, 64)).perSecond);
  });
  for (const team of teams) await team.stop();
}

async function measureAllTopics(): Promise<void> {
  for (const count of flags.processes.split(","))
    for (const values of flags.values.split(",")) await measureTopics(values, Number(count));
  if (SYSTEMS.includes("gossip-pubsub"))
    await inTurns(["gossip-pubsub"], ROUNDS, measurePausedMember);
}

const PARTS = { topics: measureAllTopics, latency: measureLatency, requests: measureRequests };
for (const [, measure] of chosenParts(PARTS, flags.only)) await measure();

const base = SYSTEMS.includes("nats") ? "nats" : SYSTEMS[0];
printTable(
  [`(ratio to ${base})`, ...SYSTEMS],
  Array.from(figures, ([row, bySystem]) => {
    const theirs = bySystem.get(base);
    const cells = SYSTEMS.map((system) => {
      const rounds = bySystem.get(system);
      if (rounds === undefined) return "–";
      const text = median(rounds).toLocaleString("en", { maximumSignificantDigits: 3 });
      if (theirs === undefined || system === base) return text;
      return `${text} (${pairedRatio(rounds, theirs).toFixed(2)})`;
    });
    return [row, ...cells];
  }),
);
const [ours, echo] = ["gossip", "http2"].map((system) => figures.get(ONE_REQUEST)?.get(system));
if (ours && echo)
  console.log(`Time of one request, over the echo: ${pairedRatio(ours, echo).toFixed(2)}`);
