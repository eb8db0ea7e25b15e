// Selects the statistics that are recorded for the dashboard's charts.

import type { EventLoopWatch, PeerStats } from "gossip/internal/peer.js";
import { cpuSeconds } from "./process-figures.js";

type Delay = Pick<EventLoopWatch, "p99Ms">;

/** Keyed by their names in `GetStats`. */
const FIGURES: Readonly<Record<string, (stats: PeerStats) => number>> = {
  "process.cpuSeconds": cpuSeconds,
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

const NAMES = [...Object.keys(FIGURES), "process.eventLoopDelayMs"];

/**
 * Returns the current figures, followed by the event-loop delay if `delay` is given. It is a plain array to save
 * memory, because many samples are kept.
 */
export function keptFigures(stats: PeerStats, delay: Delay | undefined): number[] {
  const values = Object.values(FIGURES).map((read) => read(stats));
  return delay === undefined ? values : [...values, delay.p99Ms];
}

/** Names the values that `keptFigures` returned. */
export function namedFigures(values: readonly number[]): Record<string, number> {
  return Object.fromEntries(values.map((value, index) => [NAMES[index] ?? "", value]));
}

function sumOf(parts: Readonly<Record<string, number>>): number {
  return Object.values(parts).reduce((sum, part) => sum + part, 0);
}
