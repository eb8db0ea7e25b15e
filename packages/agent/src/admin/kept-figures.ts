// The figures that are kept for the charts. Those of the process cost a few microseconds. Those of the peer
// come all together, and each second they would be a fifth of what a peer costs at rest.

import type { PeerStats } from "gossip/internal/peer.js";
import type { EventLoopDelay } from "./event-loop-delay.js";
import { cpuSeconds } from "./process-figures.js";

type Delay = Pick<EventLoopDelay, "p99Ms">;

/** Each by the name that it has in `GetStats`. */
const OF_PROCESS: Readonly<Record<string, (delay: Delay) => number>> = {
  "process.cpuSeconds": cpuSeconds,
  "process.eventLoopDelayMs": ({ p99Ms }) => p99Ms,
};

const OF_PEER: Readonly<Record<string, (stats: PeerStats) => number>> = {
  liveMembers: (stats) => stats.liveMembers,
  deadMembers: (stats) => stats.deadMembers,
  bytesIn: (stats) => sumOf(stats.bytesIn),
  bytesOut: (stats) => sumOf(stats.bytesOut),
  "arrivals.sumMs": ({ arrivals }) => arrivals.sumMs,
  "arrivals.count": ({ arrivals }) => arrivals.count,
  "roundTrips.sumMs": ({ roundTrips }) => roundTrips.sumMs,
  "roundTrips.count": ({ roundTrips }) => roundTrips.count,
  probesSent: (stats) => stats.probesSent,
  probesLate: (stats) => stats.probesLate,
  rumorsReceived: (stats) => stats.rumorsReceived,
  rumorsNew: (stats) => stats.rumorsNew,
  rumorsSent: (stats) => stats.rumorsSent,
};

const READ_OF_PROCESS = Object.values(OF_PROCESS);
const READ_OF_PEER = Object.values(OF_PEER);
const NAMES = [...Object.keys(OF_PROCESS), ...Object.keys(OF_PEER)];

/** The figures as they are now, those of the peer where they are given: a bare list, since many are kept. */
export function keptFigures(delay: Delay, stats?: PeerStats): number[] {
  const ofProcess = READ_OF_PROCESS.map((read) => read(delay));
  return stats === undefined
    ? ofProcess
    : [...ofProcess, ...READ_OF_PEER.map((read) => read(stats))];
}

/** Such a list with the names. */
export function namedFigures(values: readonly number[]): Record<string, number> {
  return Object.fromEntries(values.map((value, index) => [NAMES[index] ?? "", value]));
}

function sumOf(parts: Readonly<Record<string, number>>): number {
  return Object.values(parts).reduce((sum, part) => sum + part, 0);
}
