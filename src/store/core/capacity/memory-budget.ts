// Bounds the memory of one store at a holder. Only holders drop keys, and their backups replicate the drops.
//
// Invariant: expired keys are dropped first, then the tombstones of older deletes, and then, if every holder is set to
// evict, the least recently used values. A store that is set to refuse writes when full never drops a value.

import { assert } from "../../../base/core/assert.js";
import type { StoreContext } from "../context/store-context.js";
import type { Shortage } from "../directory/store-directory.js";
import { NO_SHORTAGE } from "../directory/store-directory.js";
import { clockAt } from "../model/store-frames.js";
import type { StoreRecord } from "../model/store-record.js";
import { sizeOf } from "../model/store-record.js";
import { type BudgetShare, LEAST_FACTOR } from "./budget-share.js";
import type { Eviction } from "./eviction.js";
import type { OpenShard } from "./tombstones.js";
import { Tombstones } from "./tombstones.js";

/**
 * Eviction frees a little more than is needed, so that it runs in batches: the fraction `share` of the memory limit, up
 * to `mostBytes`.
 */
const EVICTED = { share: 0.01, mostBytes: 64 * 1_024 };
/**
 * Limits the work of one memory check: the maximum number of evictions, and roughly how many values are checked for
 * expiry.
 */
const STEP = { evictions: 2_048, expiries: 20_000 };
/** For this long after a holder leaves or fails, the memory limit is still computed as if that holder were present. */
const KEPT_CAPACITY_MS = 3_600_000;

type Context = Pick<
  StoreContext,
  | "mesh"
  | "directory"
  | "shardCount"
  | "rules"
  | "isPaused"
  | "timers"
  | "usage"
  | "shortage"
  | "missing"
>;

/** Keeps the shards that are open at one holder within their part of the store's `maxBytes`. */
export class MemoryBudget {
  /** The size of the writes that are waiting for their backups' acknowledgements. */
  pendingBytes = 0;
  /** The number of writes refused because the store was full. */
  refusals = 0;
  readonly share: BudgetShare;
  readonly #context: Context;
  readonly #open: ReadonlyMap<number, OpenShard>;
  readonly #eviction: Eviction;
  readonly #tombstones: Tombstones;
  /**
   * The bytes of the tombstones that must be kept, and that therefore do not count against the memory limit. The value
   * is recomputed whenever the limit is reached.
   */
  #reservedBytes = 0;
  #holderCount = 0;
  /**
   * Keeps the store's memory limit from changing as soon as a holder leaves or fails. Until `untilMs`, the limit is
   * computed as if there were at least `count` holders.
   */
  #assumedHolders = { count: 0, untilMs: 0 };
  /** An estimate of the maximum number of shard copies that one member may have to keep. */
  #mostCopies: number;
  #evictionsLeft = 0;

  constructor(
    context: Context,
    open: ReadonlyMap<number, OpenShard>,
    eviction: Eviction,
    share: BudgetShare,
  ) {
    this.share = share;
    this.#context = context;
    this.#open = open;
    this.#eviction = eviction;
    this.#tombstones = new Tombstones(context);
    this.#mostCopies = context.shardCount;
  }

  /**
   * The size of this holder's values as a fraction of the bytes that its open shards may use. Tombstones are not
   * counted, because they are dropped to make space for values.
   */
  get fullness(): number {
    let bytes = 0;
    for (const { copy } of this.#open.values()) bytes += copy.records.bytesOf("value");
    return bytes === 0 ? 0 : Math.min(1, bytes / this.#maxBytes);
  }

  /** The number of bytes that this holder's open shards may use. */
  get #maxBytes(): number {
    const shards = this.#open.size * this.share.factor;
    return this.#context.rules.maxBytes * Math.min(1, shards / this.#mostCopies);
  }

  /**
   * Whether this holder exceeds the budget that it would have without levelling. It then must not use the borrowed
   * capacity, because its shards would be over budget after a rebalance. In a roomy store, only pending writes count.
   */
  get #isOverfilling(): boolean {
    const { factor, isRoomy } = this.share;
    return this.pendingBytes + (isRoomy ? 0 : this.#usedBytes) > this.#maxBytes / factor;
  }

  /** Compares with a lower bound first, because the exact budget of a levelled share requires reading all claims. */
  get #isOverBudget(): boolean {
    const { rules, shardCount } = this.#context;
    const leastBytes = (rules.maxBytes * this.#open.size * LEAST_FACTOR) / shardCount;
    return this.#usedBytes > leastBytes && this.#usedBytes > this.#maxBytes;
  }

  get #usedBytes(): number {
    return this.#context.usage.heldBytes - this.#reservedBytes;
  }

  /**
   * Recomputes this holder's memory limit from the number of holders. The limit reserves space for taking over one dead
   * member's copies, so the limit need not shrink when one member leaves or fails.
   */
  countHolders(now: number): void {
    const { directory, shardCount } = this.#context;
    const { size } = directory.holders;
    if (size < this.#holderCount)
      this.#assumedHolders = { count: size + 1, untilMs: now + KEPT_CAPACITY_MS };
    this.#holderCount = size;
    const count = Math.max(
      size,
      now < this.#assumedHolders.untilMs ? this.#assumedHolders.count : 0,
    );
    const usual = (2 * shardCount) / Math.max(1, count - 1);
    // Add a margin of two standard deviations of a random placement, because shard copies are not spread evenly over
    // the members.
    this.#mostCopies = Math.min(shardCount, usual + 2 * Math.sqrt(usual) + 1);
  }

  /** Counts a write's records against the budget until the backup has acknowledged them. */
  reserve(records: readonly StoreRecord[]): void {
    for (const record of records) this.pendingBytes += sizeOf(record);
  }

  release(records: readonly StoreRecord[]): void {
    for (const record of records) this.pendingBytes -= sizeOf(record);
    assert(this.pendingBytes >= 0, "only reserved records are released");
  }

  admits(shard: OpenShard, bytes: number, growth: number, now: number): boolean {
    const isAdmitted = this.#context.shortage.evicts
      ? bytes <= this.#maxBytes
      : growth <= 0 || this.#makeRoom(shard, growth, now);
    if (!isAdmitted) this.refusals += 1;
    return isAdmitted;
  }

  /** Whether this member or one of the shard's backups is too short of memory to take more values. */
  isShort(shard: OpenShard): boolean {
    return this.#shortageOf(shard).refusesWrites;
  }

  /** Forgets the tombstones that are no longer needed, and returns their number. */
  sweep(shard: OpenShard, now: number): number {
    this.#reservedBytes = 0;
    if (this.isShort(shard)) this.#dropTombstones([shard], () => false, now);
    return this.#tombstones.sweep(shard, now);
  }

  /** Drops tombstones and evicts values if this holder is over its budget. */
  shrink(now: number): void {
    this.#evictionsLeft = STEP.evictions;
    if (this.#isOverBudget) this.#shrinkShare(now);
    if (this.#context.directory.shortages.size > 0)
      for (const shard of this.#open.values()) this.#shrinkShard(shard, now);
    if (this.#evictionsLeft === 0) this.#context.timers.setIfEarlier("eviction", now + 1);
  }

  #makeRoom(shard: OpenShard, growth: number, now: number): boolean {
    if (this.isShort(shard)) return false;
    const fits = (): boolean =>
      this.#usedBytes + this.pendingBytes + growth <= this.#maxBytes && !this.#isOverfilling;
    if (!fits()) this.#dropAllTombstones(fits, now);
    return fits();
  }

  /** The most severe memory shortage among this member and the shard's backups. */
  #shortageOf({ jobs }: OpenShard): Shortage {
    const { directory, mesh } = this.#context;
    if (directory.shortages.size === 0) return NO_SHORTAGE;
    const all = [mesh.membership, ...jobs.backups].map(
      ({ address }) => directory.shortages.get(address) ?? NO_SHORTAGE,
    );
    return {
      maxCopyBytes: Math.min(...all.map(({ maxCopyBytes }) => maxCopyBytes)),
      refusesWrites: all.some(({ refusesWrites }) => refusesWrites),
      refusesCopies: all.some(({ refusesCopies }) => refusesCopies),
    };
  }

  /**
   * Shrinks the open shards to this holder's memory limit. A shard that is paused or not yet serving cannot evict
   * values. Its bytes above an equal share of the limit are ignored, so that the other shards do not evict extra values
   * to compensate.
   */
  #shrinkShare(now: number): void {
    const maxBytes = withSlack(this.#maxBytes);
    this.#dropAllTombstones(() => this.#usedBytes <= maxBytes, now);
    const serving: OpenShard[] = [];
    let limitBytes = maxBytes;
    for (const shard of this.#open.values()) {
      if (this.#tombstones.mayForget(shard, now)) serving.push(shard);
      else limitBytes += Math.max(0, shard.copy.bytes - maxBytes / this.#open.size);
    }
    this.#evict(serving, () => this.#usedBytes <= limitBytes, now);
  }

  #shrinkShard(shard: OpenShard, now: number): void {
    const { maxCopyBytes, refusesCopies } = this.#shortageOf(shard);
    if (shard.copy.bytes <= maxCopyBytes || !this.#tombstones.mayForget(shard, now)) return;
    if (!refusesCopies && this.#hasRoomElsewhere) return;
    const maxBytes = withSlack(maxCopyBytes) + this.#tombstones.reservedBytesOf(shard, now);
    const fits = (): boolean => shard.copy.bytes <= maxBytes;
    this.#dropTombstones([shard], fits, now);
    this.#evict([shard], fits, now);
  }

  /**
   * True if at least two members have enough memory for the whole store. A member that is short of memory can then move
   * its shard copies to them, instead of evicting values.
   */
  get #hasRoomElsewhere(): boolean {
    const { directory } = this.#context;
    const hasRoom = (address: string): boolean =>
      !directory.shortages.has(address) && directory.noticeOf(address).room.inMemory === Infinity;
    return [...directory.takers].filter(hasRoom).length > 1;
  }

  #evict(shards: readonly OpenShard[], fits: () => boolean, now: number): void {
    if (!this.#context.shortage.evicts) return;
    // Allow at most two eviction attempts for each value. The limit is needed because an attempt on a value that is in
    // use only moves that value to the end of the eviction order.
    let tries = 2 * sumOver(shards, ({ copy }) => copy.records.valueCount);
    for (; tries > 0 && this.#evictionsLeft > 0 && !fits(); tries -= 1) {
      if (!this.#eviction.evictOne(shards, now)) return;
      this.#evictionsLeft -= 1;
    }
  }

  #dropAllTombstones(fits: () => boolean, now: number): void {
    const shards = [...this.#open.values()];
    this.#reservedBytes = sumOver(shards, (shard) => this.#tombstones.reservedBytesOf(shard, now));
    this.#dropTombstones(shards, fits, now);
  }

  #dropTombstones(shards: readonly OpenShard[], fits: () => boolean, now: number): void {
    let visited = 0;
    for (const shard of shards) {
      if (fits()) return;
      if (visited < STEP.expiries) visited += shard.copy.records.expire(clockAt(now));
      this.#tombstones.dropExpired(shard, now);
    }
    // Stop as soon as there is enough space. After a large `clear`, dropping the tombstones of all shards at once would
    // block the process.
    const drop = (shard: OpenShard): number =>
      fits() ? 0 : this.#tombstones.dropOlderDeletes(shard, now);
    for (let dropped = 1; dropped > 0 && !fits();) {
      const largestFirst = shards
        .filter(deletedBytes)
        .sort((a, b) => deletedBytes(b) - deletedBytes(a));
      dropped = sumOver(largestFirst, drop);
    }
  }
}

function deletedBytes({ copy }: OpenShard): number {
  return copy.records.bytesOf("deleted");
}

function withSlack(maxBytes: number): number {
  return maxBytes - Math.min(EVICTED.mostBytes, EVICTED.share * maxBytes);
}

function sumOver(shards: readonly OpenShard[], countOf: (shard: OpenShard) => number): number {
  return shards.reduce((total, shard) => total + countOf(shard), 0);
}
