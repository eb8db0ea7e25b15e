// Scans a store to show what is in it: its usage by prefix, and sorted pages of its keys.

import { kept, monotonicMs, type Peer } from "gossip/internal/peer.js";
import type {
  GetStoreKeyPageRequest,
  MeasureStoreUsageRequest,
} from "../../gen/gossip/admin/v1/admin_pb.js";
import type { BrowsedStore } from "./browsed-store.js";
import { compareTexts, FirstItems } from "./first-items.js";
import { keyPages, nextReadsAtOnce } from "./store-transfer.js";
import { DEFAULT_USAGE_ROWS, MAX_USAGE_ROWS, type Usage, UsageTally } from "./usage-tally.js";

export const MAX_PAGE_KEYS = 1_000;
/**
 * The maximum number of keys that are read together to measure a store's usage. It is larger than for an export,
 * because each value is discarded as soon as it is measured.
 */
const MAX_BATCH_KEYS = 1_024;
/**
 * How many batches of value reads may be in flight at once. With several in flight, the agent can add up the sizes of
 * one batch while the holders work on the next.
 */
const BATCHES_AT_ONCE = 4;
const PROGRESS_PERIOD_MS = 200;

/**
 * Measures a store's usage, and yields progress updates followed by the result. A scan returns only keys, so each entry
 * has to be measured.
 */
export async function* measureUsage(
  peer: Peer,
  store: Pick<BrowsedStore, "name" | "keys" | "sizeOf">,
  { prefix, limit }: Pick<MeasureStoreUsageRequest, "prefix" | "limit">,
  signal: AbortSignal,
): AsyncGenerator<{ keys: number; usage?: Usage }> {
  const tally = new UsageTally(prefix, Math.min(limit || DEFAULT_USAGE_ROWS, MAX_USAGE_ROWS));
  const measure = async (key: string): Promise<number> => {
    const bytes = await store.sizeOf(key);
    // The key has expired or was deleted since the scan listed it.
    if (bytes === undefined) return 0;
    tally.add(key, bytes);
    return bytes;
  };
  const batches: Promise<number[]>[] = [];
  let batchKeys = 1;
  let progressAtMs = 0;
  for await (const page of keyPages(peer, store, prefix, signal, MAX_BATCH_KEYS)) {
    const isLastPage = page.length < MAX_BATCH_KEYS;
    while (page.length > 0) {
      batches.push(kept(Promise.all(page.splice(0, batchKeys).map(measure))));
      const sizes = batches.length < BATCHES_AT_ONCE ? undefined : await batches.shift();
      if (sizes === undefined) continue;
      const meanBytes = sizes.reduce((sum, bytes) => sum + bytes) / sizes.length;
      batchKeys = nextReadsAtOnce(batchKeys, meanBytes, MAX_BATCH_KEYS);
      if (monotonicMs() < progressAtMs) continue;
      yield { keys: tally.keys };
      progressAtMs = monotonicMs() + PROGRESS_PERIOD_MS;
    }
    // On the last page, finish all reads before the loop continues. When `keyPages` resumes, it checks whether the
    // store lost keys during the scan, and that check must cover the reads.
    if (isLastPage) await Promise.all(batches);
  }
  yield { keys: tally.keys, usage: tally.result() };
}

/**
 * Returns one sorted page of keys. The agent keeps no state between pages and a scan is unordered, so each page
 * requires a full scan.
 */
export async function keyPage(
  peer: Peer,
  store: BrowsedStore,
  { prefix, after, limit }: GetStoreKeyPageRequest,
  signal: AbortSignal,
): Promise<{ keys: string[]; remaining: number }> {
  const first = new FirstItems(Math.min(limit || MAX_PAGE_KEYS, MAX_PAGE_KEYS), compareTexts);
  let count = 0;
  for await (const page of keyPages(peer, store, prefix, signal)) {
    const later = page.filter((key) => key > after);
    for (const key of later) first.add(key);
    count += later.length;
  }
  const keys = first.sorted();
  return { keys, remaining: count - keys.length };
}
