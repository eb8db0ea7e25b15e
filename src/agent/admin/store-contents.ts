// Scans a store to show what is in it: its usage by prefix, and sorted pages of its keys.

import { isUint8Array } from "node:util/types";
import type { Store } from "gossip";
import { ITEM_BYTES, monotonicMs, type Peer } from "gossip/internal/peer.js";
import type {
  GetStoreKeyPageRequest,
  MeasureStoreUsageRequest,
} from "../gen/gossip/admin/v1/admin_pb.js";
import { compareTexts, FirstItems } from "./first-items.js";
import { keyPages, nextReadsAtOnce } from "./store-transfer.js";
import { DEFAULT_USAGE_ROWS, MAX_USAGE_ROWS, type Usage, UsageTally } from "./usage-tally.js";

const MAX_PAGE_KEYS = 1_000;
/** More than in an export, because each value is dropped as soon as it is measured. */
const MAX_READS_AT_ONCE = 1_024;
const PROGRESS_PERIOD_MS = 200;
/** A stored value begins with a byte that names its encoding. */
const ENCODING_BYTES = 1;

/** Yields the progress, and then the result. A scan gives only keys, so it has to read each value. */
export async function* measureUsage(
  peer: Peer,
  store: Store,
  { prefix, limit }: MeasureStoreUsageRequest,
  signal: AbortSignal,
): AsyncGenerator<{ keys: number; usage?: Usage }> {
  const tally = new UsageTally(prefix, Math.min(limit || DEFAULT_USAGE_ROWS, MAX_USAGE_ROWS));
  const measure = async (key: string): Promise<number> => {
    // Unlike `get`, it leaves the near cache alone.
    const entry = await store.entry(key);
    // The key has expired or was deleted since the scan listed it.
    if (entry === undefined) return 0;
    const bytes = entryBytes(key, entry.value);
    tally.add(key, bytes);
    return bytes;
  };
  let readsAtOnce = 1;
  let progressAtMs = 0;
  for await (const page of keyPages(peer, store, prefix, signal, MAX_READS_AT_ONCE)) {
    while (page.length > 0) {
      const sizes = await Promise.all(page.splice(0, readsAtOnce).map(measure));
      const meanBytes = sizes.reduce((sum, bytes) => sum + bytes) / sizes.length;
      readsAtOnce = nextReadsAtOnce(readsAtOnce, meanBytes, MAX_READS_AT_ONCE);
      if (monotonicMs() < progressAtMs) continue;
      yield { keys: tally.keys };
      progressAtMs = monotonicMs() + PROGRESS_PERIOD_MS;
    }
  }
  yield { keys: tally.keys, usage: tally.result() };
}

/** What one copy of the entry counts towards `maxBytes`. */
function entryBytes(key: string, value: unknown): number {
  const valueBytes = isUint8Array(value) ? value.length : Buffer.byteLength(JSON.stringify(value));
  return ITEM_BYTES + key.length + ENCODING_BYTES + valueBytes;
}

/** The agent keeps nothing between pages. Keys come in no order, so each page takes a whole scan. */
export async function keyPage(
  peer: Peer,
  store: Store,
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
