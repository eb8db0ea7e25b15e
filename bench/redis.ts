// Compares the commands per second of three agents with --redis and of one Redis, through ioredis. Needs redis-server.
//   --rounds 5   measurements of each system, after two warm-up rounds
//   --round-trip-ms 0   between the agents, and to Redis. The relay that adds the delay takes CPU time, so use it with
//                --only "one at a time"
//   --only TEXT  selects the rows whose name has that text

import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { Redis } from "ioredis";
import { startBroker } from "./messages/brokers.js";
import { Network } from "./pages/network.js";
import { startRedisAgents } from "./support/agent.js";
import { residentMbOf } from "./support/process-figures.js";
import { printTable } from "./support/report.js";
import { median } from "./support/statistics.js";
import { inTurns, pairedRatio, rateOf } from "./support/turns.js";

const { values: flags } = parseArgs({
  options: {
    rounds: { type: "string", default: "5" },
    "round-trip-ms": { type: "string", default: "0" },
    only: { type: "string", default: "" },
  },
});
const TURN_MS = 1_000;
const IDLE_MS = 20_000;
const KEYS = 10_000;
const VALUE = "v".repeat(200);
const LIMITER = `local hits = redis.call("INCR", KEYS[1])
if hits == 1 then redis.call("PEXPIRE", KEYS[1], 60000) end
return { hits, redis.call("PTTL", KEYS[1]) }`;

const any = (count = KEYS) => Math.floor(Math.random() * count);
const range = (length) => Array.from({ length }, (_, index) => index);

/** For each row: the commands in flight, and one command. */
const WORKLOADS = {
  "SET with a lifetime": [48, (redis) => redis.set(`text:${any()}`, VALUE, "EX", 600)],
  GET: [48, (redis) => redis.get(`text:${any()}`)],
  "GET, one at a time": [1, (redis) => redis.get(`text:${any()}`)],
  "GET among 100 keys, one at a time": [1, (redis) => redis.get(`text:${any(100)}`)],
  "HSET among 10 fields": [48, (redis) => redis.hset(`hash:${any()}`, any(10), any())],
  "A limiter's script": [48, (redis) => redis.limit(`hits:${any()}`)],
  "The same for one key": [48, (redis) => redis.limit("hits")],
  "ZINCRBY among 10,000": [48, (redis) => redis.zincrby("scores", 1, any())],
};

async function connect(addresses) {
  const scripts = { limit: { numberOfKeys: 1, lua: LIMITER } };
  const clients = addresses.map((address) => new Redis(`redis://${address}`, { scripts }));
  await Promise.all(range(KEYS).map((index) => clients[0].set(`text:${index}`, VALUE)));
  await clients[0].zadd("scores", ...range(KEYS).flatMap((index) => [index, index]));
  return clients;
}

const roundTripMs = Number(flags["round-trip-ms"]);
await using network = new Network(roundTripMs > 0);
const [broker, agents] = [await startBroker("redis"), await startRedisAgents(3, network)];
await sleep(IDLE_MS);
const idleMb = median(agents.map(({ process }) => residentMbOf([process.pid])));
const teams = [
  await connect(agents.map(({ redis }) => redis)),
  await connect([await network.wayTo(broker.address)]),
];
const tunedMs = await network.tune(roundTripMs);
if (tunedMs !== undefined) console.log(`A round trip takes ${tunedMs.toFixed(2)} ms.\n`);
const rows = [];
for (const [name, [inFlight, command]] of Object.entries(WORKLOADS)) {
  if (!name.includes(flags.only)) continue;
  // A single command in flight visits the agents in turn, because only one of them is the primary.
  let count = 0;
  const turns = (rounds) =>
    inTurns(teams, rounds, (team) =>
      rateOf(TURN_MS, inFlight, (lane) =>
        command(team[(inFlight === 1 ? count++ : lane) % team.length]),
      ),
    );
  await turns(2);
  const [ours, theirs] = await turns(Number(flags.rounds));
  const text = (rates) => median(rates).toLocaleString("en", { maximumSignificantDigits: 3 });
  rows.push([name, text(ours), text(theirs), pairedRatio(ours, theirs).toFixed(2)]);
}
printTable(["commands a second", "three agents", "Redis", "ratio"], rows);
console.log(`An idle agent takes ${Math.round(idleMb)} MB.`);
for (const client of teams.flat()) client.disconnect();
await Promise.all([broker.server, ...agents].map((child) => child.stop()));
