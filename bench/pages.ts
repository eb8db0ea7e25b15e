// An Express page with a rate limit, a session and three cached values, on Gossip and on Redis. Needs redis-server.
// Users ask three replicas at random. The hosts' memory stores share nothing, and show the limit.
//   --contender gossip,redis,memory
//   --mix plain,hard   plain: 300 users and 200 items
//                      hard: 50,000 users, 100,000 items by Zipf's law, and a write in every tenth page
//   --warm-up 40       seconds for each contender; half of that before a second mix
//   --rounds 3   --seconds 4   --in-flight 64
//   --profile FOLDER   adds a round, and writes each replica's CPU profiles under load and for lone pages

import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { median } from "../src/simulator/experiments/statistics.js";
import { type Child, fork } from "../test/support/child.js";
import { startBroker } from "./messages/brokers.js";
import { load } from "./pages/load.js";
import { MIXES, type Mix, requestsOf } from "./pages/mixes.js";
import { type Figures, printColumns } from "./support/report.js";

const REPLICAS = 3;
/** Precedes each measurement, so that the work that a contender defers is counted too. */
const LEAD_IN_MS = 1_000;

const { values: flags } = parseArgs({
  options: {
    contender: { type: "string", default: "gossip,redis,memory" },
    mix: { type: "string", default: "plain,hard" },
    "warm-up": { type: "string", default: "40" },
    rounds: { type: "string", default: "3" },
    seconds: { type: "string", default: "4" },
    "in-flight": { type: "string", default: "64" },
    profile: { type: "string" },
  },
});
const inFlight = Number(flags["in-flight"]);
const roundMs = 1_000 * Number(flags.seconds);

interface Contender {
  readonly name: string;
  readonly replicas: readonly Child[];
  readonly ports: readonly number[];
  readonly server: Child | undefined;
}

interface Round {
  readonly perSecond: number;
  readonly loneMs: number;
}

async function start(name: string): Promise<Contender> {
  const broker = await startBroker(name);
  const file = new URL("pages/replica.ts", import.meta.url);
  const replicas = Array.from({ length: REPLICAS }, () => fork(file));
  const ports: number[] = [];
  let address = broker?.address;
  for (const replica of replicas) {
    const started = await replica.call<{ port: number; address?: string }>("start", name, address);
    address ??= started.address;
    ports.push(started.port);
  }
  await Promise.all(replicas.map((replica) => replica.call("ready")));
  return { name, replicas, ports, server: broker?.server };
}

async function fill({ name, replicas }: Contender, mix: Mix): Promise<void> {
  const fillers = name === "memory" ? replicas : replicas.slice(0, 1);
  await Promise.all(fillers.map((replica) => replica.call("fill", mix)));
}

async function measure({ ports }: Contender, next: () => string): Promise<Round> {
  const busy = await load(ports, next, inFlight, roundMs, LEAD_IN_MS);
  const lone = await load(ports, next, 1, roundMs / 4, LEAD_IN_MS);
  return { perSecond: (1_000 * busy.length) / roundMs, loneMs: median(lone) };
}

async function profile(contender: Contender, next: () => string, prefix: string): Promise<void> {
  const { name, replicas, ports } = contender;
  for (const [kind, lanes] of Object.entries({ busy: inFlight, lone: 1 })) {
    await Promise.all(replicas.map((replica) => replica.call("startProfile")));
    await load(ports, next, lanes, roundMs);
    const fileOf = (index: number): string => `${prefix}-${name}-${kind}-${index}.cpuprofile`;
    await Promise.all(replicas.map((replica, index) => replica.call("saveProfile", fileOf(index))));
  }
}

function figuresOf(rounds: readonly Round[], redis: readonly Round[] | undefined): Figures {
  const of = (all: readonly Round[], name: keyof Round) => median(all.map((round) => round[name]));
  const overRedis = (name: keyof Round) => redis && of(rounds, name) / of(redis, name);
  const rates = rounds.map(({ perSecond }) => perSecond);
  return {
    [`pages a second, ${inFlight} in flight`]: of(rounds, "perSecond"),
    "pages a second, over Redis": overRedis("perSecond"),
    "best round over worst": Math.max(...rates) / Math.min(...rates),
    "median time of a lone page, ms": of(rounds, "loneMs"),
    "time of a lone page, over Redis": overRedis("loneMs"),
  };
}

const contenders: Contender[] = [];
for (const name of flags.contender.split(",")) contenders.push(await start(name));

for (const [index, mixName] of flags.mix.split(",").entries()) {
  const mix = MIXES[mixName];
  if (mix === undefined) throw new Error(`there is no mix ${mixName}: give plain or hard`);
  const next = requestsOf(mix);
  const warmUpMs = Number(flags["warm-up"]) * (index === 0 ? 1_000 : 500);
  for (const contender of contenders) {
    await fill(contender, mix);
    // Lone pages take other paths than batches, which have to be compiled too.
    await load(contender.ports, next, 1, 0.2 * warmUpMs);
    await load(contender.ports, next, inFlight, 0.8 * warmUpMs);
  }
  // The contenders take turns, so that a slow moment of the machine hits them alike.
  const rounds = new Map<string, Round[]>(contenders.map(({ name }) => [name, []]));
  for (let round = 0; round < Number(flags.rounds); round += 1)
    for (const each of contenders) rounds.get(each.name)?.push(await measure(each, next));
  const columns = Array.from(rounds, ([name, own]) => [name, figuresOf(own, rounds.get("redis"))]);
  console.log(`The ${mixName} mix:\n`);
  printColumns(Object.fromEntries(columns));
  if (flags.profile === undefined) continue;
  mkdirSync(flags.profile, { recursive: true });
  for (const contender of contenders) await profile(contender, next, join(flags.profile, mixName));
}

for (const { replicas, server } of contenders) {
  await Promise.all(replicas.map((replica) => replica.stop()));
  await server?.stop();
}
