// Defines the dashboard's charts, and which statistics of the peer and its process each chart shows.

import { bytes, count, milliseconds } from "../common/format.js";
import { type LineValue, means, rates, type Sample, values } from "./figures.js";

/** One line of a chart. */
export interface Series {
  readonly name: string;
  /** Returns the line's value at each sample. */
  values(samples: readonly Sample[]): LineValue[];
}

/** The definition of one chart. */
export interface ChartModel {
  readonly title: string;
  readonly about: string;
  /**
   * The name of the statistic that this chart depends on. The chart is shown only if the samples contain that
   * statistic.
   */
  readonly needs: string;
  readonly series: readonly Series[];
  /** Formats a value for display. */
  format(value: number): string;
}

function value(name: string, of: string): Series {
  return { name, values: (samples) => values(samples, of) };
}

function rate(name: string, of: string, factor = 1): Series {
  const scaled = (each: LineValue): LineValue => (typeof each === "number" ? each * factor : each);
  return { name, values: (samples) => rates(samples, of).map(scaled) };
}

function meanMs(name: string, of: string): Series {
  return { name, values: (samples) => means(samples, `${of}.sumMs`, `${of}.count`) };
}

export function aSecond(number: number): string {
  return `${number >= 10 ? count(Math.round(number)) : number.toFixed(1)}/s`;
}

export function percent(number: number): string {
  return `${number.toFixed(number >= 10 ? 0 : 1)} %`;
}

const PERCENT = 100;

/** The charts of one store, from the samples of `stores.ts`. */
export const STORE_CHARTS: readonly ChartModel[] = [
  {
    title: "Commands",
    about: "Those of all Redis clients and scripts, as INFO counts them.",
    needs: "commands",
    series: [rate("Commands", "commands")],
    format: aSecond,
  },
  {
    title: "Calls",
    about: "Reads, and writes or deletes, by all members.",
    needs: "reads",
    series: [rate("Reads", "reads"), rate("Writes", "writes")],
    format: aSecond,
  },
  {
    title: "Hits",
    about: "Reads that found a value, and reads that found none.",
    needs: "hits",
    series: [rate("Hits", "hits"), rate("Misses", "misses")],
    format: aSecond,
  },
  {
    title: "Fullness",
    about: "At 100 % a holder refuses writes, or evicts keys.",
    needs: "percentFull",
    series: [value("Fullest holder", "percentFull")],
    format: percent,
  },
  {
    title: "Evictions",
    about: "Keys that were dropped to make room.",
    needs: "evictions",
    series: [rate("Evicted keys", "evictions")],
    format: aSecond,
  },
];

/** The agent's charts, in display order. */
const CHARTS: readonly ChartModel[] = [
  {
    title: "Convergence",
    about: "From the moment at which a member changes until this agent knows, on average.",
    needs: "arrivals.count",
    series: [meanMs("Time to arrive", "arrivals")],
    format: milliseconds,
  },
  {
    title: "Bytes",
    about: "Over links, without what gRPC, TLS and TCP add.",
    needs: "bytesIn",
    series: [rate("In", "bytesIn"), rate("Out", "bytesOut")],
    format: (number) => `${bytes(number)}/s`,
  },
  {
    title: "CPU",
    about: "Of the whole process; 100 % is one core.",
    needs: "process.cpuSeconds",
    series: [rate("Used", "process.cpuSeconds", PERCENT)],
    format: percent,
  },
  {
    title: "Round trip",
    about: "From a probe to its answer, on average.",
    needs: "roundTrips.count",
    series: [meanMs("Round trip", "roundTrips")],
    format: milliseconds,
  },
  {
    title: "Rumors",
    about: "Changes that were passed on; many say the same, so that few are new.",
    needs: "rumorsReceived",
    series: [rate("In", "rumorsReceived"), rate("New", "rumorsNew"), rate("Out", "rumorsSent")],
    format: aSecond,
  },
  {
    title: "Probes",
    about: "Questions whether a member is there, and answers that came too late.",
    needs: "probesSent",
    series: [rate("Sent", "probesSent"), rate("Late", "probesLate")],
    format: aSecond,
  },
  {
    title: "Delay",
    about: "How late the process gets to what it has to do: the 99th percentile of a minute.",
    needs: "process.eventLoopDelayMs",
    series: [value("Delay", "process.eventLoopDelayMs")],
    format: milliseconds,
  },
  {
    title: "Members",
    about: "Those on this agent's list.",
    needs: "liveMembers",
    series: [value("Live", "liveMembers"), value("Dead", "deadMembers")],
    format: count,
  },
];

/** Returns the charts whose required statistic occurs in the agent's samples. */
export function chartsFor(samples: readonly Sample[]): readonly ChartModel[] {
  return CHARTS.filter(({ needs }) => samples.some(({ figures }) => needs in figures));
}
