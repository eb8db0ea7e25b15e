// The socket.io adapter beside the one for Redis.
// Needs redis-server, which it starts on loopback. Each figure is a median of the rounds.
//   --rounds 3   --broadcasts 30000

import { parseArgs } from "node:util";
import { callAll, ProcessCluster } from "../test/support/process-cluster.js";
import { startBroker } from "./messages/brokers.js";
import { type Figures, medians, printColumns } from "./support/report.js";
import { inTurns } from "./support/turns.js";

const { values: flags } = parseArgs({
  options: {
    rounds: { type: "string", default: "3" },
    broadcasts: { type: "string", default: "30000" },
  },
});
const SERVERS = 3;

/** Three servers emit to all. One more process holds a WebSocket client of each. */
async function measureSockets(system: string): Promise<Figures> {
  const broker = await startBroker(system);
  await using _server = broker?.server;
  await using hosts = new ProcessCluster(new URL("adapters/socket-host.ts", import.meta.url));
  const [clients, ...servers] = hosts.fork(1 + SERVERS);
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
    await callAll(servers, "emit", each, perTurn, pauseMs);
    return await clients.call<{ perSecond: number; medianMs: number; p99Ms: number }>("received");
  };
  const each = Math.ceil(Number(flags.broadcasts) / SERVERS);
  await deliver(Math.ceil(each / 3), 100, 0);
  const { perSecond } = await deliver(each, 100, 0);
  // Single messages take other paths than bursts, which have to be compiled too.
  await deliver(2_500, 1, 1);
  const { medianMs, p99Ms } = await deliver(1_000, 1, 3);
  return {
    "socket.io: broadcasts a second": perSecond,
    "socket.io: median latency at 900 a second, ms": medianMs,
    "socket.io: p99 of that latency, ms": p99Ms,
  };
}

const rounds = await inTurns(["gossip", "redis"], Number(flags.rounds), measureSockets);
const [ours, theirs] = rounds.map(medians);
const ratios = Object.keys(ours).map((row) => [row, ours[row] / theirs[row]]);
printColumns({ Gossip: ours, Redis: theirs, ratio: Object.fromEntries(ratios) });
