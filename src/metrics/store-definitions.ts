// The metrics of stores.

import { Histogram, type HistogramFigures, mergeHistograms } from "../base/core/histogram.js";
import type { StoreShare } from "../store/store-share.js";
import type { StoreStats } from "../store/store-stats.js";
import type { Fullness, MeasuredStore } from "./holders-fullness.js";
import { type MeasuredPeer, type MetricDefinition, metric, type Sample, sumsBy } from "./metric.js";
import { OTHER_NAMES } from "./name-labels.js";

export const STORE_DEFINITIONS: readonly MetricDefinition[] = [
  byStore("holders", "Members that hold the store", ({ holders }) => holders.length),
  byStore("closed_shards", "Shards that are open nowhere", (store) => store.closedShards),
  byStore(
    "shards_without_backup",
    "Shards that are closed, or lack a complete backup",
    (store) => store.shardsWithoutBackup,
  ),
  byStore("journal_stale", "1 while this member's journal fails or is too slow", ({ own }) =>
    Number(own?.journal === "stale"),
  ),
  byShare("journal_bytes", "Size of this member's journal", "journalBytes"),
  byShare(
    "awaited_journals",
    "Members with a journal for which closed shards wait",
    "awaitedJournals",
  ),
  byShare("keys", "Keys of the shards that this peer holds", "keys"),
  byShare("bytes", "Size of this peer's copies, backups included", "bytes"),
  ofHolder(
    "fill_ratio",
    "This peer's fullness, or the fullest holder's if this peer is no holder: at 1 it refuses writes or evicts",
    "fullness",
  ),
  highestShare(
    "short_of_memory",
    "1 while this peer evicts or refuses for lack of memory",
    "isShortOfMemory",
  ),
  byShare("hits_total", "Reads by this peer that found a value", "hits"),
  byShare("misses_total", "Reads by this peer that found no value", "misses"),
  byShare("near_cache_hits_total", "Reads that this peer's near cache answered", "nearCacheHits"),
  metric(
    "counter",
    "store_failed_calls_total",
    "Calls by this peer that timed out or were refused",
    ["store", "reason"],
    readFailedCalls,
  ),
  byShare("moved_shards_total", "Shards that this peer took over", "movedShards"),
  byShare("moved_bytes_total", "Size of the copies that this peer sent to others", "movedBytes"),
  byShare("writes_total", "Writes and deletes by this peer", "writes"),
  ofHolder(
    "evicting",
    "1 if the store evicts keys when it is full, instead of refusing writes",
    "isEvicting",
  ),
  metric(
    "gauge",
    "store_when_full",
    "1 for what this peer does when the store is full",
    ["store", "policy"],
    (peer) => {
      const labels = peer
        .storeStats()
        .flatMap(({ name, own }) => (own?.whenFull ? [[name, own.whenFull] as const] : []));
      return Array.from(new Map(labels), ([store, policy]): Sample => [{ store, policy }, 1]);
    },
  ),
  byShare("evictions_total", "Keys that this peer evicted", "evictions"),
  byShare("refused_writes_total", "Writes that this peer had no room for", "refusedWrites"),
  byShare("lost_shards_total", "Shards that opened here after all copies were lost", "lostShards"),
];

function byStore(
  name: string,
  help: string,
  read: (store: StoreStats) => number,
): MetricDefinition {
  const type = name.endsWith("_total") ? "counter" : "gauge";
  return metric(type, `store_${name}`, help, ["store"], (peer) =>
    sumsBy("store", peer.storeStats(), read),
  );
}

function byShare(
  name: string,
  help: string,
  key: Exclude<keyof StoreShare, "journal" | "whenFull">,
): MetricDefinition {
  return byStore(name, help, ({ own }) => Number(own?.[key] ?? 0));
}

/**
 * A gauge that takes the maximum over the stores that share a label. Use it for ratios and flags, whose sum would be
 * meaningless.
 */
function highestShare(name: string, help: string, key: keyof StoreShare): MetricDefinition {
  return metric("gauge", `store_${name}`, help, ["store"], (peer) =>
    sumsBy("store", peer.storeStats(), ({ own }) => Number(own?.[key] ?? 0), Math.max),
  );
}

/**
 * Defines a gauge that reports this peer's own value for a store, or the fullest holder's value if this peer is not one
 * of the store's holders. Scraping a member that only uses a store then still reveals that the store is full.
 */
function ofHolder(name: string, help: string, key: keyof Fullness): MetricDefinition {
  const read = ({ own, fullestHolder }: MeasuredStore): number =>
    Number((fullestHolder ?? own)?.[key] ?? 0);
  const definition = metric("gauge", `store_${name}`, help, ["store"], (peer) =>
    sumsBy("store", peer.storeStats(), read, Math.max),
  );
  return { ...definition, needsHolders: true };
}

/**
 * Returns the number of failed store calls by store and reason. If there are too many stores for each to get its own
 * label value, the remaining stores share one value, and the counter adds up their samples.
 */
function readFailedCalls(peer: MeasuredPeer): Sample[] {
  const samples: Sample[] = [[{ store: OTHER_NAMES, reason: "full" }, 0]];
  for (const { name: store, calls } of peer.storeStats()) {
    for (const [reason, count] of Object.entries(calls?.failures ?? {}))
      samples.push([{ store, reason }, count]);
  }
  return samples;
}

export function readCallDurations(peer: MeasuredPeer): Sample<HistogramFigures>[] {
  const sums = new Map([[OTHER_NAMES, new Histogram().figures]]);
  for (const { name, calls } of peer.storeStats()) {
    const sum = sums.get(name);
    if (calls !== undefined)
      sums.set(name, sum ? mergeHistograms(sum, calls.durations) : calls.durations);
  }
  return Array.from(sums, ([store, figures]) => [{ store }, figures]);
}
