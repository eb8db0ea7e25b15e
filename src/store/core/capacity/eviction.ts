// The order of use in an evicting store, and the eviction of its oldest values.
//
// Invariant: a use costs the same for any pattern of keys. A backup hears of enough reads to have about the same order.

import { assert } from "../../../base/core/assert.js";
import type { Readers } from "../cache/readers.js";
import type { StoreContext } from "../cluster/store-context.js";
import { hashOf, MAX_USES } from "../model/store-frames.js";
import type { OpenShard } from "./tombstones.js";

/** A backup hears of a key's reads about this often while the key passes through its shard. */
const REPORTS_IN_A_LIFE = 4;
/** Otherwise each read of a small, hot cache would be reported. As a difference of stamps. */
const LEAST_REPORT_SPAN = 2 ** 20;
/** Readers report their hits late. As a difference of stamps. */
const UNREPORTED_HITS = 2_000_000;
/** Stamps of one millisecond differ by up to this. */
const STAMPS_IN_MS = 1_000;
/** After a take-over of large shards, this many values are sorted between pauses. */
const SORTED = { values: 10_000, everyMs: 50 };

type Context = Pick<StoreContext, "stamps" | "rules" | "timers" | "shortage">;

/** The uses and evictions at one holder. */
export class Eviction {
  count = 0;
  readonly #context: Context;
  readonly #readers: Readers;
  /** The keys whose reads each shard's backup has not heard of. */
  readonly #unreported = new Map<OpenShard, string[]>();
  readonly #unsorted = new Set<OpenShard>();
  #sortAtMs = 0;
  #lastUse = 0;

  constructor(context: Context, readers: Readers) {
    this.#context = context;
    this.#readers = readers;
  }

  get #isOn(): boolean {
    return this.#context.rules.whenFull === "evict";
  }

  onWritten({ copy }: OpenShard, key: string, now: number): void {
    if (this.#isOn) copy.records.use(key, this.#nextUse(now));
  }

  onRead(shard: OpenShard, key: string, now: number): void {
    if (!this.#isOn) return;
    const { records } = shard.copy;
    const stamp = this.#nextUse(now);
    const span = Math.max(LEAST_REPORT_SPAN, (stamp - records.oldestUse) / REPORTS_IN_A_LIFE);
    const before = records.use(key, stamp) ?? stamp;
    // The first read in each period is reported. A power of two keeps the periods in place while the span changes.
    const period = 2 ** Math.floor(Math.log2(span));
    if (Math.floor(before / period) === Math.floor(stamp / period)) return;
    const keys = this.#unreported.get(shard) ?? [];
    this.#unreported.set(shard, keys);
    if (keys.push(key) >= MAX_USES) this.report(shard);
  }

  /** For a copy that has opened here, or has been merged into. */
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

  /** Tells the shard's backup of the latest reads. */
  report(shard: OpenShard): void {
    const keys = this.#unreported.get(shard);
    if (keys === undefined) return;
    this.#unreported.delete(shard);
    for (const backup of shard.jobs.backups) backup.sendUses(keys);
  }

  /** Evicts the value that these shards have used least recently, unless it is in use. False if they have none. */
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

  /** Later than the writes of this millisecond, and than the uses before it. */
  #nextUse(now: number): number {
    const stamp = this.#context.stamps.at(now) + STAMPS_IN_MS;
    this.#lastUse = Math.max(stamp, this.#lastUse + 1);
    return this.#lastUse;
  }
}
