// Makes room in a full store by evicting whole keys, least recently used first.

import type { AtomicView } from "../../../store/core/atomic/atomic-view.js";
import type { Keyspace } from "../data/keyspace.js";
import { HIDDEN_DATABASE } from "../data/stored-format.js";
import type { Address } from "../data/value.js";

/** Eviction frees this much more than it must, so that it runs in batches. */
const SLACK = { share: 0.01, mostBytes: 64 * 1_024 };
/** One call visits at most this many records. If that frees too little, the next batch goes on. */
const VISITED_RECORDS = 10_000;

/** Whether the store has a key that the setting `whenFull` lets it evict. */
export function canEvict({ whenFull }: AtomicView, keyspace: Keyspace): boolean {
  return whenFull !== "refuse" && keyspace.totals()[whenFull === "evict" ? "keys" : "expiring"] > 0;
}

/** Evicts keys until the store has at most `maxBytes`, or until the pages of deleted keys have yet to be freed. */
export function evict(
  view: AtomicView,
  keyspace: Keyspace,
  maxBytes: number,
  onEvicted: (address: Address) => void,
): void {
  if (!keyspace.trash.isEmpty || !canEvict(view, keyspace)) return;
  const needsLifetime = view.whenFull !== "evict";
  // While memory is short, `maxBytes` follows the used bytes down, so any slack would be evicted at each write.
  const slack = view.isShortOfMemory ? 0 : Math.min(SLACK.mostBytes, SLACK.share * maxBytes);
  const goal = maxBytes - slack;
  let left = VISITED_RECORDS;
  for (const recordKey of view.leastUsed()) {
    if (view.usedBytes <= goal || --left < 0) break;
    const address = keyspace.addressIn(recordKey);
    const value =
      address?.database === HIDDEN_DATABASE ? undefined : address && keyspace.live(address);
    // A record that must stay moves to the end of the order, so that the next call need not pass it again.
    if (value === undefined || (needsLifetime && value.expiresAtMs === undefined))
      view.use(recordKey);
    else {
      keyspace.delete(value);
      onEvicted(value.address);
      if (!keyspace.trash.isEmpty) return;
    }
  }
}
