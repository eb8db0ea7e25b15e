// An Express page with a rate limit, a session and three cached values, on Gossip and on Redis. Needs redis-server.
// Each request goes to one of three replicas at random. The contenders warm up together until their rates are steady,
// and are then measured in turn. The part "lone" requests one page at a time. Ratios are relative to the first
// contender.
//   --contender redis,gossip,gossip:relaxed
//                              ":relaxed" sets tolerance and touchAfterMs; Redis counts exactly and always touches
//                              ":callers" sets hold: false, and three further processes hold the stores
//                              protocol uses the libraries for Redis, with an agent beside each replica
//                              also memory (which shares nothing), revisions, and folders with a build;
//                              gossip,gossip shows how well two equal builds agree
//                              postgres has its sessions in connect-pg-simple, and postgres:backing has that store as
//                              `backing`, with touchAfterMs. Both count and cache in Gossip, and need Debian's postgresql
//   --mix plain,wide,hard      plain: 300 users and 200 items; wide: the same with 10,000 users
//                              hard: 50,000 users, 100,000 items by Zipf's law, and a write in every tenth page
//                              also parallel: as wide, but a page reads its three items at once
//   --only rate,lone,rested,flood
//                              rate: with the CPU time; flood: one client that is over its limit
//                              rested: 3 s bursts between idle periods, after which later parts run on cold code
//                              also queries: those to PostgreSQL, for --contender postgres,postgres:backing
//                              also busy: 200 pages a second; and quiet: a page every 400 ms at each replica
//   --round-trip-ms 0          between all replicas, holders and servers, such as 1,4. The relay that adds the delay
//                              takes CPU time, so use it with --only lone,busy,quiet
//   --pages 15000              for the queries; a tenth of that for lone pages
//   --rounds 6   --seconds 2   --in-flight 64   for the rate at saturation; the first two also set the length of busy and quiet
//   --profile FOLDER           adds each replica's CPU profiles under load and for lone pages

import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { callAll } from "../test/support/process-cluster.js";
import { askAll, askRarely, askSteadily, saturate, type Turn } from "./pages/load.js";
import { FLOOD, MIXES, type Mix, requestsOf } from "./pages/mixes.js";
import { Network } from "./pages/network.js";
import { startTeam, type Team } from "./pages/team.js";
import { printTable } from "./support/report.js";
import { median } from "./support/statistics.js";
import { inTurns, pairedRatio } from "./support/turns.js";
import { warmUp } from "./support/warm-up.js";

/** For each contender, while all serve at the same time. */
const CLIENTS = 16;
const WARM_UP_PAGES = { step: 10_000, lone: 1_500 };
const LONE_SHARE = 0.1;
const BUSY_PER_SECOND = 200;
/** Longer than a read lease. */
const QUIET_PERIOD_MS = 400;
const REST_MS = 30_000;
const BURST_MS = 3_000;

const { values: flags } = parseArgs({
  options: {
    contender: { type: "string", default: "redis,gossip,gossip:relaxed" },
    mix: { type: "string", default: "plain,wide,hard" },
    only: { type: "string", default: "rate,lone,rested,flood" },
    "round-trip-ms": { type: "string", default: "0" },
    pages: { type: "string", default: "15000" },
    rounds: { type: "string", default: "6" },
    seconds: { type: "string", default: "2" },
    "in-flight": { type: "string", default: "64" },
    profile: { type: "string" },
  },
});
const pages = Number(flags.pages);
const roundCount = Number(flags.rounds);
const inFlight = Number(flags["in-flight"]);
const turnMs = 1_000 * Number(flags.seconds);
const roundTripsMs = flags["round-trip-ms"].split(",").map(Number);

await using network = new Network(roundTripsMs.some((ms) => ms > 0));
const teams: Team[] = [];
for (const name of flags.contender.split(",")) teams.push(await startTeam(name, network));
const clients = CLIENTS * teams.length;

/** By a row's title: each team's figures, one for each round. */
type Rows = Record<string, number[][]>;

const PARTS: Readonly<Record<string, (next: () => string) => Promise<Rows>>> = {
  async rate(next) {
    const turns = await saturateInTurns(next);
    return {
      [`pages a second, ${inFlight} in flight`]: figuresOf(turns, (turn) => turn.perSecond),
      "CPU time of such a page, ms": figuresOf(turns, (turn) => turn.cpuMs),
    };
  },
  async lone(next) {
    const timesMs = await askAll(teams, next, 1, LONE_SHARE * pages);
    return { "median time of a lone page, ms": timesMs.map((each) => [median(each)]) };
  },
  async rested(next) {
    const turns = await inRounds(REST_MS, (team) => saturate(team, next, inFlight, BURST_MS, 0));
    const title = `pages a second after a rest of ${REST_MS / 1_000} s`;
    return { [title]: figuresOf(turns, (turn) => turn.perSecond) };
  },
  async busy(next) {
    const turns = await inTurns(teams, roundCount, (team) =>
      askSteadily(team, next, BUSY_PER_SECOND, turnMs),
    );
    const page = `a page at ${BUSY_PER_SECOND} a second, ms`;
    return {
      [`median time of ${page}`]: figuresOf(turns, (turn) => median(turn.timesMs)),
      [`CPU time of ${page}`]: figuresOf(turns, (turn) => turn.cpuMs),
    };
  },
  async quiet(next) {
    const timesMs = await askRarely(teams, next, QUIET_PERIOD_MS, roundCount * turnMs);
    const title = `median time of a page every ${QUIET_PERIOD_MS} ms at each replica, ms`;
    return { [title]: timesMs.map((each) => [median(each)]) };
  },
  async queries(next) {
    const before = await Promise.all(teams.map(queriesOf));
    await askAll(teams, next, clients, pages);
    const after = await Promise.all(teams.map(queriesOf));
    const counts = after.map((count, index) => [(count - before[index]) / pages]);
    return { "database queries for a page": counts };
  },
  async flood() {
    // The warm-up also uses up the limit.
    await warmUpAll(() => FLOOD.request);
    const turns = await saturateInTurns(() => FLOOD.request);
    const title = `refused requests a second, ${inFlight} in flight`;
    return { [title]: figuresOf(turns, (turn) => turn.perSecond) };
  },
};

function saturateInTurns(next: () => string): Promise<Turn[][]> {
  return inRounds(0, (team) => saturate(team, next, inFlight, turnMs));
}

/**
 * Contenders run in a fixed order, so that all are idle equally long. V8 may discard optimised code after a longer
 * pause.
 */
async function inRounds(restMs: number, measure: (team: Team) => Promise<Turn>): Promise<Turn[][]> {
  const turns = teams.map((): Turn[] => []);
  for (let round = 0; round < roundCount; round += 1) {
    await sleep(restMs);
    for (const [index, team] of teams.entries()) turns[index].push(await measure(team));
  }
  return turns;
}

function figuresOf<Each>(turns: Each[][], figureOf: (turn: Each) => number): number[][] {
  return turns.map((rounds) => rounds.map(figureOf));
}

function warmUpAll(next: () => string): Promise<void> {
  return warmUp(async () => {
    const startMs = performance.now();
    await askAll(teams, next, inFlight * teams.length, WARM_UP_PAGES.step);
    return [WARM_UP_PAGES.step / (performance.now() - startMs)];
  });
}

async function queriesOf({ replicas }: Team): Promise<number> {
  const counts = await callAll<number>(replicas, "queries");
  return counts.reduce((total, count) => total + count, 0);
}

async function fill({ name, replicas }: Team, mix: Mix): Promise<void> {
  const fillers = name === "memory" ? replicas : replicas.slice(0, 1);
  await callAll(fillers, "fill", mix);
}

async function rowsOf(name: string, next: () => string): Promise<string[][]> {
  const measure = PARTS[name];
  if (measure === undefined)
    throw new Error(`there is no part ${name}: give some of ${Object.keys(PARTS)}`);
  return Object.entries(await measure(next)).map(([title, figures]) => {
    const cells = figures.map((rounds) => {
      const text = median(rounds).toLocaleString("en", { maximumSignificantDigits: 3 });
      return `${text} (${pairedRatio(rounds, figures[0]).toFixed(2)})`;
    });
    return [title, ...cells];
  });
}

async function profile(next: () => string, prefix: string): Promise<void> {
  const replicas = teams.flatMap((team) => team.replicas);
  for (const kind of ["rate", "lone"]) {
    await callAll(replicas, "startProfile");
    await PARTS[kind](next);
    const fileOf = (index: number): string => `${prefix}-${kind}-${index}.cpuprofile`;
    await Promise.all(replicas.map((replica, index) => replica.call("saveProfile", fileOf(index))));
  }
}

for (const mixName of flags.mix.split(",")) {
  const mix = MIXES[mixName];
  if (mix === undefined)
    throw new Error(`there is no mix ${mixName}: give some of ${Object.keys(MIXES)}`);
  const next = requestsOf(mix);
  await network.removeDelay();
  await Promise.all(teams.map((team) => fill(team, mix)));
  // Lone pages take other paths than batches, which have to be compiled too.
  await askAll(teams, next, 1, WARM_UP_PAGES.lone);
  await warmUpAll(next);
  for (const wantedMs of roundTripsMs) {
    const roundTripMs = await network.tune(wantedMs);
    if (roundTripMs !== undefined)
      console.log(`A round trip takes ${roundTripMs.toFixed(2)} ms.\n`);
    const rows: string[][] = [];
    for (const name of flags.only.split(",")) rows.push(...(await rowsOf(name, next)));
    printTable([`the ${mixName} mix`, ...teams.map(({ name }) => name)], rows);
  }
  if (flags.profile === undefined) continue;
  mkdirSync(flags.profile, { recursive: true });
  await profile(next, join(flags.profile, mixName));
}

for (const team of teams) await team.stop();
