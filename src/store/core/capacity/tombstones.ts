// Decides when a holder drops tombstones. A tombstone is needed only to override an old value in another copy of the
// shard, and only an absent member's copy can still have such a value.
//
// Invariant: while a member with a copy is absent, the holder keeps each shard's most recent deletes, however old they
// are and however full the store is. With journals it always keeps them, because any disk may have a copy. The holder
// drops nothing from a shard that it is not serving.

import type { Channel } from "../channels/channel.js";
import type { StoreContext } from "../context/store-context.js";
import type { Copy } from "../copy/copy.js";
import { DAY_MS } from "../directory/missing-holders.js";
import { clockAt } from "../model/store-frames.js";
import type { StoreRecord, TombstoneKind } from "../model/store-record.js";
import { TOMBSTONE_MS } from "../model/store-record.js";

/**
 * The space reserved for the tombstones of the most recent deletes, across all shards. It is in addition to `maxBytes`.
 */
const RESERVE_BYTES = 4 * 1_024 * 1_024;

/** A shard that is open at this member. */
export interface OpenShard {
  readonly copy: Copy;
  readonly jobs: { readonly backups: readonly Channel[]; forget(record: StoreRecord): boolean };
  readonly remotes: { readonly isServing: boolean; readonly isSettled: boolean } | undefined;
}

type Context = Pick<StoreContext, "shardCount" | "isPaused" | "missing" | "directory">;

/** Manages the tombstones of one holder. Each method that forgets tombstones returns how many it forgot. */
export class Tombstones {
  readonly #context: Context;

  constructor(context: Context) {
    this.#context = context;
  }

  /**
   * Whether the holder may purge the shard's records. The shard must be serving and not paused. A shard is paused after
   * its holder has stalled, because another member may have taken the shard over.
   */
  mayForget({ copy, remotes }: OpenShard, now: number): boolean {
    return remotes?.isServing === true && !this.#context.isPaused(copy.shard, now);
  }

  /** The bytes of the shard's delete tombstones that are kept even when values need the space. */
  reservedBytesOf(shard: OpenShard, now: number): number {
    const bytes = shard.copy.records.bytesOf("deleted");
    if (bytes === 0) return 0;
    const mayCopyReturn =
      this.#context.directory.journals.size > 0 || this.#missingForMs(shard, now) !== Infinity;
    return mayCopyReturn ? Math.min(bytes, this.#shardReserveBytes) : 0;
  }

  /** Forgets the tombstones that are no longer needed. */
  sweep(shard: OpenShard, now: number): number {
    const { records } = shard.copy;
    if (records.size === records.valueCount) return 0;
    const keptBytes = this.reservedBytesOf(shard, now);
    if (this.#missingForMs(shard, now) >= DAY_MS)
      return (
        this.dropExpired(shard, now) +
        this.#forget(shard, "deleted", { keptBytes, keptMs: TOMBSTONE_MS }, now)
      );
    // Keep only a bounded number of bytes of tombstones for expired keys. Otherwise a day's worth of expired keys, such
    // as rate-limit counters, would fill the store after each crash.
    const expired = { keptBytes: this.#shardReserveBytes, keptMs: TOMBSTONE_MS };
    return (
      this.#forget(shard, "expired", expired, now) +
      this.#forget(shard, "deleted", { keptBytes, keptMs: DAY_MS }, now)
    );
  }

  dropExpired(shard: OpenShard, now: number): number {
    return this.#forget(shard, "expired", { keptBytes: 0 }, now);
  }

  /**
   * Drops the older half of the shard's delete tombstones, but keeps at least the bytes that `reservedBytesOf` returns.
   */
  dropOlderDeletes(shard: OpenShard, now: number): number {
    const half = shard.copy.records.bytesOf("deleted") / 2;
    const keptBytes = Math.max(half, this.reservedBytesOf(shard, now));
    return this.#forget(shard, "deleted", { keptBytes }, now);
  }

  get #shardReserveBytes(): number {
    return RESERVE_BYTES / this.#context.shardCount;
  }

  /**
   * How long ago a holder with a copy last disappeared from the cluster. Returns 0 while the registry shows that some
   * member has a stale copy of the shard.
   */
  #missingForMs({ remotes }: OpenShard, now: number): number {
    return remotes?.isSettled === true ? this.#context.missing.latestForMs(now) : 0;
  }

  /** Forgets the oldest tombstones, until the remaining ones fit in `keptBytes` or are younger than `keptMs`. */
  #forget(
    shard: OpenShard,
    kind: TombstoneKind,
    { keptBytes, keptMs = Number.NEGATIVE_INFINITY }: { keptBytes: number; keptMs?: number },
    now: number,
  ): number {
    const { records } = shard.copy;
    if (records.bytesOf(kind) <= keptBytes || !this.mayForget(shard, now)) return 0;
    let count = 0;
    for (const record of records.all(kind)) {
      const ageMs = clockAt(now) - (record.expiresAtMs - TOMBSTONE_MS);
      if (ageMs < keptMs || records.bytesOf(kind) <= keptBytes) break;
      if (shard.jobs.forget(record)) count += 1;
    }
    return count;
  }
}
