// Types and helpers for defining metrics.

import type { CrashLoop } from "../membership/core/table/crash-history.js";
import type { Peer } from "../peer/peer.js";
import type { RedisFigures } from "../peer/redis-figures.js";
import type { MeasuredStore } from "./holders-fullness.js";
import { OTHER_NAMES } from "./name-labels.js";

/** One value of a metric, with the labels that identify its series. */
export type Sample<Value = number> = readonly [
  labels: Readonly<Record<string, string>>,
  value: Value,
];

/** The view of a peer that metrics are read from. */
export interface MeasuredPeer
  extends Pick<Peer, "address" | "details" | "health" | "stats" | "topicStats" | "shardStats"> {
  storeStats(): readonly MeasuredStore[];
  crashLoops(): readonly CrashLoop[];
  /** When the peer started, in milliseconds since 1970. */
  readonly startedAtMs: number;
  /** The total time for which the event loop has been blocked. */
  blockedMs(): number;
  eventLoopDelayMs(): number;
  readonly redis?: RedisFigures | undefined;
  programRestarts?(): number;
}

/** A metric whose values are read from the peer at scrape time. */
export interface MetricDefinition {
  readonly name: string;
  readonly type: "counter" | "gauge";
  readonly help: string;
  readonly labels: readonly string[];
  /**
   * Whether this metric reports how full a store is. If so, the members that hold the store's shards must be queried
   * before the metric is read.
   */
  readonly needsHolders?: boolean;
  read(peer: MeasuredPeer): readonly Sample[];
}

export function metric(
  type: MetricDefinition["type"],
  name: string,
  help: string,
  labels: readonly string[],
  read: MetricDefinition["read"],
): MetricDefinition {
  return { name: `gossip_${name}`, type, help, labels, read };
}

export function sumsBy<Stats extends { readonly name: string }>(
  label: string,
  all: readonly Stats[],
  read: (stats: Stats) => number,
  add = (sum: number, value: number): number => sum + value,
): Sample[] {
  const sums = new Map([[OTHER_NAMES, 0]]);
  for (const each of all) sums.set(each.name, add(sums.get(each.name) ?? 0, read(each)));
  return Array.from(sums, ([name, sum]) => [{ [label]: name }, sum] as const);
}

export function samplesBy(
  label: string,
  values: Readonly<Record<string, number>>,
  others: Readonly<Record<string, string>> = {},
): Sample[] {
  return Object.entries(values).map(([of, value]) => [{ ...others, [label]: of }, value] as const);
}
