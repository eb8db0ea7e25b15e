// Selects the statistics that are recorded for the dashboard's charts.

import type { EventLoopWatch, PeerStats } from "gossip/internal/peer.js";
import { cpuSeconds } from "./process-figures.js";

type Delay = Pick<EventLoopWatch, "p99Ms">;

/**
 * For each recorded statistic, the function that reads it. The keys are the names that `GetStats` uses, except that
 * `bytesIn` and `bytesOut` are totals, which `GetStats` splits by kind.
 */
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
 * Returns the current values of the recorded statistics, followed by the event-loop delay if `delay` is given. The
 * result is an array without names to save memory, because many samples are kept.
 */
export function keptFigures(stats: PeerStats, delay: Delay | undefined): number[] {
  const values = Object.values(FIGURES).map((read) => read(stats));
  return delay === undefined ? values : [...values, delay.p99Ms];
}

/** Converts an array that `keptFigures` returned to an object that is keyed by the name of each statistic. */
export function namedFigures(values: readonly number[]): Record<string, number> {
  return Object.fromEntries(values.map((value, index) => [NAMES[index] ?? "", value]));
}

function sumOf(parts: Readonly<Record<string, number>>): number {
  return Object.values(parts).reduce((sum, part) => sum + part, 0);
}
