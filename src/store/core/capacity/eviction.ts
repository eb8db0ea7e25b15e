// Maintains the least-recently-used order in an evicting store, and evicts the oldest values.
//
// Invariant: recording a use costs the same for any access pattern. The holder reports enough reads to the backup for
// the backup to have approximately the same order.

import { assert } from "../../../base/core/assert.js";
import type { Readers } from "../cache/readers.js";
import type { StoreContext } from "../context/store-context.js";
import { hashOf, MAX_USES } from "../model/store-frames.js";
import type { OpenShard } from "./tombstones.js";

/**
 * How often the holder reports reads of a key to the backup. It sends about this many reports in the time that it takes
 * for an unused key to be evicted.
 */
const REPORTS_IN_A_LIFE = 4;
/**
 * The minimum interval between two reports of a key's reads to the backup, in microseconds. Without it, every read of a
 * small, hot cache would be reported.
 */
const MIN_REPORT_SPAN = 2 ** 20;
/** How long a near cache may take to report its hits to the holder, in microseconds. */
const UNREPORTED_HITS = 2_000_000;
/** Store timestamps are in microseconds, so timestamps within the same millisecond differ by at most this much. */
const STAMPS_IN_MS = 1_000;
/**
 * Throttles the sorting of a shard's keys into LRU order after this member has taken the shard over. Sorting pauses for
 * `everyMs` after each batch of `values` keys.
 */
const SORTED = { values: 10_000, everyMs: 50 };

type Context = Pick<StoreContext, "stamps" | "rules" | "timers" | "shortage" | "usage">;

/** Tracks key usage and evicts values at one holder. */
export class Eviction {
  count = 0;
  readonly #context: Context;
  readonly #readers: Readers;
  /** For each shard, the keys whose reads have not yet been reported to its backups. */
  readonly #unreported = new Map<OpenShard, string[]>();
  readonly #unsorted = new Set<OpenShard>();
  #sortAtMs = 0;
  #lastUse = 0;

  constructor(context: Context, readers: Readers) {
    this.#context = context;
    this.#readers = readers;
  }

  get #isOn(): boolean {
    return this.#context.rules.whenFull === "evict" && !this.#context.usage.isAtomic;
  }

  onWritten({ copy }: OpenShard, key: string, now: number): void {
    if (this.#isOn) copy.records.use(key, this.#nextUse(now));
  }

  onRead(shard: OpenShard, key: string, now: number): void {
    if (!this.#isOn) return;
    const { records } = shard.copy;
    const stamp = this.#nextUse(now);
    const span = Math.max(MIN_REPORT_SPAN, (stamp - records.oldestUse) / REPORTS_IN_A_LIFE);
    const before = records.use(key, stamp) ?? stamp;
    // Report only the key's first read in each period to the backup. The period is `span` rounded down to a power of
    // two, which keeps the period boundaries stable while `span` changes.
    const period = 2 ** Math.floor(Math.log2(span));
    if (Math.floor(before / period) === Math.floor(stamp / period)) return;
    const keys = this.#unreported.get(shard) ?? [];
    this.#unreported.set(shard, keys);
    if (keys.push(key) >= MAX_USES) this.report(shard);
  }

  /**
   * Queues a shard to have its keys sorted into LRU order. Call it when the shard opens here, or another copy is merged
   * into it.
   */
  onKeysAdded(shard: OpenShard): void {
    if (this.#isOn) this.#unsorted.add(shard);
  }

  update(now: number): void {
    if (this.#unsorted.size === 0) return;
    let sorted = 0;
    for (const shard of this.#unsorted) {
      if (now < this.#sortAtMs) return this.#context.timers.setIfEarlier("sorting", this.#sortAtMs);
      this.#unsorted.delete(shard);
      shard.copy.records.sortByUse(this.#nextUse(now));
      sorted += shard.copy.records.valueCount;
      if (sorted >= SORTED.values) this.#sortAtMs = now + SORTED.everyMs;
    }
  }

  /** Reports the latest reads to the shard's backups. */
  report(shard: OpenShard): void {
    const keys = this.#unreported.get(shard);
    if (keys === undefined) return;
    this.#unreported.delete(shard);
    for (const backup of shard.jobs.backups) backup.sendUses(keys);
  }

  /**
   * Evicts the least recently used value of these shards. If a pending call uses that value, or a near cache may have
   * unreported hits on it, the value is marked as recently used instead. Returns false if the shards have no values.
   */
  evictOne(shards: readonly OpenShard[], now: number): boolean {
    assert(this.#context.shortage.evicts, "a store that refuses drops no value");
    let [shard, oldestUse] = [shards[0], Infinity];
    for (const each of shards) {
      const use = each.copy.records.oldestUse;
      if (use < oldestUse) [shard, oldestUse] = [each, use];
    }
    const record = shard?.copy.records.oldest;
    if (shard === undefined || record === undefined) return false;
    const wasCached = this.#readers.revoke(hashOf(record.key), now);
    const mayHaveHits = wasCached && oldestUse > this.#context.stamps.at(now) - UNREPORTED_HITS;
    if (!mayHaveHits && shard.jobs.forget(record)) this.count += 1;
    else this.onRead(shard, record.key, now);
    return true;
  }

  /**
   * Returns the timestamp to record as a key's last use. It is later than all writes of this millisecond and all
   * previous uses.
   */
  #nextUse(now: number): number {
    const stamp = this.#context.stamps.at(now) + STAMPS_IN_MS;
    this.#lastUse = Math.max(stamp, this.#lastUse + 1);
    return this.#lastUse;
  }
}
