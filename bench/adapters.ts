// The socket.io adapter beside the one for Redis.
// Needs redis-server, which it starts on loopback. Each figure is a median of the rounds.
//   --rounds 3   --broadcasts 30000

import { parseArgs } from "node:util";
import { median } from "../src/verification/experiments/statistics.js";
import { fork } from "../test/support/child.js";
import { startBroker } from "./messages/brokers.js";
import { printTable } from "./support/report.js";

const { values: flags } = parseArgs({
  options: {
    rounds: { type: "string", default: "3" },
    broadcasts: { type: "string", default: "30000" },
  },
});
const SERVERS = 3;

/** Three servers emit to all. One more process holds a WebSocket client of each. */
async function measureSockets(system: string): Promise<number[]> {
  const broker = await startBroker(system);
  const start = () => fork(new URL("adapters/socket-host.ts", import.meta.url));
  const [clients, servers] = [start(), Array.from({ length: SERVERS }, start)];
  try {
    let address = broker?.address;
    const urls: string[] = [];
    for (const server of servers) {
      const started = await server.call<{ url: string; address: string }>("serve", system, address);
      address = started.address;
      urls.push(started.url);
    }
    await clients.call("connect", urls);
    const deliver = async (each: number, perTurn: number, pauseMs: number) => {
      await clients.call("expect", SERVERS * each);
      await Promise.all(servers.map((server) => server.call("emit", each, perTurn, pauseMs)));
      return await clients.call<{ perSecond: number; medianMs: number; p99Ms: number }>("received");
    };
    const each = Math.ceil(Number(flags.broadcasts) / SERVERS);
    await deliver(Math.ceil(each / 3), 100, 0);
    const { perSecond } = await deliver(each, 100, 0);
    // Single messages take other paths than bursts, which have to be compiled too.
    await deliver(2_500, 1, 1);
    const { medianMs, p99Ms } = await deliver(1_000, 1, 3);
    return [perSecond, medianMs, p99Ms];
  } finally {
    await Promise.all([clients, ...servers, broker?.server].map((child) => child?.stop()));
  }
}

async function socketRows(): Promise<[string, number, number][]> {
  const figures = { gossip: [] as number[][], redis: [] as number[][] };
  for (let round = 0; round < Number(flags.rounds); round += 1) {
    for (const [system, rounds] of Object.entries(figures))
      rounds.push(await measureSockets(system));
  }
  return [
    "socket.io: broadcasts a second",
    "socket.io: median latency at 900 a second, ms",
    "socket.io: p99 of that latency, ms",
  ].map((row, index) => {
    const of = (rounds: number[][]) => median(rounds.map((round) => round[index] ?? 0)) ?? 0;
    return [row, of(figures.gossip), of(figures.redis)];
  });
}

const rows = await socketRows();
const text = (value: number) => value.toLocaleString("en", { maximumSignificantDigits: 3 });
printTable(
  ["", "Gossip", "Redis", "ratio"],
  rows.map(([row, ours, theirs]) => [row, text(ours), text(theirs), (ours / theirs).toFixed(2)]),
);
