// Compares the rates of the commands that Valkey 9 added, and of HyperLogLogs and geo commands, with that of HSET.
//   --rounds 3   measurements of each command, after a warm-up round
//   --only PF    only the rows that begin with this text

import { parseArgs } from "node:util";
import { Redis } from "ioredis";
import { startRedisAgents } from "./support/agent.js";
import { printTable } from "./support/report.js";
import { median } from "./support/statistics.js";
import { inTurns, pairedRatio, rateOf } from "./support/turns.js";

const { values: flags } = parseArgs({
  options: { rounds: { type: "string", default: "3" }, only: { type: "string", default: "" } },
});
const TURN_MS = 400;
const IN_FLIGHT = 48;
const KEYS = 10_000;

const any = (count = KEYS) => Math.floor(Math.random() * count);
const range = (length) => Array.from({ length }, (_, index) => index);
const field = () => ["FIELDS", 1, any(10)];
/** A point in a square of about 100 km. */
const point = () => [13 + 1.5 * Math.random(), 52 + Math.random()];

const HSET = () => ["HSET", `hash:${any()}`, any(10), any()];
const COMMANDS = {
  "SET IFEQ": () => ["SET", `text:${any()}`, "a", "IFEQ", "a"],
  DELIFEQ: () => ["DELIFEQ", `text:${any()}`, "b"],
  "MSETEX of 2 keys": () => ["MSETEX", 2, `a:${any()}`, 1, `b:${any()}`, 2, "EX", 600],
  "ZRANK WITHSCORE": () => ["ZRANK", "places", any(), "WITHSCORE"],
  HSETEX: () => ["HSETEX", `tokens:${any()}`, "EX", 600, ...field(), any()],
  HEXPIRE: () => ["HEXPIRE", `tokens:${any()}`, 600, ...field()],
  HGETEX: () => ["HGETEX", `tokens:${any()}`, "EX", 600, ...field()],
  HTTL: () => ["HTTL", `tokens:${any()}`, ...field()],
  HPERSIST: () => ["HPERSIST", `tokens:${any()}`, ...field()],
  HGETDEL: () => ["HGETDEL", `tokens:${any()}`, ...field()],
  "PFADD to a small one": () => ["PFADD", `few:${any()}`, any(100)],
  "PFADD to a large one": () => ["PFADD", `many:${any(10)}`, any(1e9)],
  "PFCOUNT of a small one": () => ["PFCOUNT", `few:${any()}`],
  "PFCOUNT of a large one": () => ["PFCOUNT", `many:${any(10)}`],
  "PFCOUNT of 2 large ones": () => ["PFCOUNT", `many:${any(10)}`, `many:${any(10)}`],
  "PFMERGE of 2 small ones": () => ["PFMERGE", `few:${any()}`, `few:${any()}`],
  "PFMERGE of 2 large ones": () => ["PFMERGE", `many:${any(10)}`, `many:${any(10)}`],
  "GEOADD among 10,000": () => ["GEOADD", "places", ...point(), any()],
  GEOPOS: () => ["GEOPOS", "places", any()],
  GEOHASH: () => ["GEOHASH", "places", any()],
  GEODIST: () => ["GEODIST", "places", any(), any()],
  "GEOSEARCH within 1 km": () => [
    "GEOSEARCH",
    "places",
    "FROMLONLAT",
    ...point(),
    "BYRADIUS",
    1,
    "km",
  ],
  "GEOSEARCHSTORE within 1 km": () => [
    "GEOSEARCHSTORE",
    `near:${any()}`,
    "places",
    "FROMMEMBER",
    any(),
    "BYRADIUS",
    1,
    "km",
  ],
};

const agents = await startRedisAgents(3);
const clients = agents.map(({ redis }) => new Redis(`redis://${redis}`));
const fill = (count, wordsOf) =>
  Promise.all(range(count).map((at) => clients[0].call(...wordsOf(at))));
await fill(KEYS, (at) => ["SET", `text:${at}`, "a"]);
await fill(KEYS, (at) => [
  "HSETEX",
  `tokens:${at}`,
  "EX",
  600,
  "FIELDS",
  10,
  ...range(20).map((n) => n >> 1),
]);
await fill(KEYS, (at) => ["PFADD", `few:${at}`, ...range(20)]);
await fill(KEYS, (at) => ["GEOADD", "places", ...point(), at]);
await fill(10, (at) => ["PFADD", `many:${at}`, ...range(50_000).map(() => any(1e9))]);

const rows = [];
for (const [name, wordsOf] of Object.entries(COMMANDS)) {
  if (!name.startsWith(flags.only)) continue;
  const turns = (rounds) =>
    inTurns([wordsOf, HSET], rounds, (next) =>
      rateOf(TURN_MS, IN_FLIGHT, (lane) => clients[lane % clients.length].call(...next())),
    );
  await turns(1);
  const [rates, hsetRates] = await turns(Number(flags.rounds));
  const rate = median(rates).toLocaleString("en", { maximumSignificantDigits: 3 });
  rows.push([name, rate, pairedRatio(rates, hsetRates).toFixed(2)]);
}
printTable(["commands a second", "three agents", "ratio to HSET"], rows);
for (const client of clients) client.disconnect();
await Promise.all(agents.map((agent) => agent.stop()));
