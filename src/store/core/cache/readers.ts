// Tracks which members (called readers) have which of this holder's keys in their near caches. Keys are identified by
// their hashes.
//
// Invariant: the invalidation ("revocation") of a key stays pending until each reader has dropped the key, or that
// reader's cache lease has expired. A broken link does not end a lease. A reader is always sent its pending
// invalidations before its next lease.

import { assert } from "../../../base/core/assert.js";
import { LinkedQueue } from "../../../base/core/collections/linked-queue.js";
import type { Channel } from "../channels/channel.js";
import type { StoreContext } from "../context/store-context.js";
import { shardOf } from "../model/store-frames.js";
import { Lateness } from "./lateness.js";
import { LEASE_WAIT_MS } from "./leases.js";

/**
 * The maximum number of one shard's entries in all members' near caches together. When it is reached, the holder
 * invalidates the older half. An atomic store has only one shard.
 */
const MAX_GRANTS = { sharded: 4_096, atomic: 131_072 };
/**
 * The maximum number of invalidations that are queued for one member's near cache. While that member has no cache
 * lease, its invalidations are sent only with its next lease, or when this limit is reached.
 */
const MAX_UNSENT = 1_024;
/**
 * The interval of the timer that measures how late readers acknowledge cache invalidations. Each full tick without the
 * acknowledgement adds this much to the reader's delay. Ticks are counted instead of elapsed time, so a stall of this
 * process adds at most one tick.
 */
const TICK_MS = 5;

interface Reader {
  readonly channel: Channel;
  leaseEndsAtMs: number;
  readonly lateness: Lateness;
  /** The hashes of invalidated keys that have not yet been sent to the reader. */
  unsent: number[];
  /**
   * The batch of cache invalidations that is being collected for this reader, and has not been sent yet. Calls to the
   * keys in the batch must wait until the reader has acknowledged it.
   */
  open: Revocation | undefined;
}

interface Revocation {
  readonly id: number;
  readonly reader: Reader;
  readonly hashes: number[];
  readonly endsAtMs: number;
  hasSeenTick: boolean;
}

interface ShardGrants {
  /**
   * For each key hash, the members that have cached the key. The map is ordered by when each key was first cached,
   * oldest first.
   */
  readonly readers: Map<number, Reader[]>;
  count: number;
  /**
   * For each key hash, the number of readers that have not yet acknowledged dropping the key from their near caches.
   */
  readonly revoking: Map<number, number>;
}

type Context = Pick<StoreContext, "directory" | "shardCount" | "guard" | "timers" | "usage">;

/** Tracks, at one holder, which members have cached which keys, their leases, and the pending cache invalidations. */
export class Readers {
  readonly #context: Context;
  readonly #onRevoked: (shard: number) => void;
  readonly #readers = new WeakMap<Channel, Reader>();
  readonly #shards: (ShardGrants | undefined)[] = [];
  /** The cache invalidations that await a reader's acknowledgement, by id. */
  readonly #revocations = new Map<number, Revocation>();
  /** The readers for which a cache invalidation is waiting to be sent. */
  readonly #due: Reader[] = [];
  /**
   * The hashes of recently written keys, which members may not put into their near caches again yet. The first set
   * covers the time since the last `sweep`, and the second set the interval before it.
   */
  #written = [new Set<number>(), new Set<number>()] as const;
  /** What waits for the revocations up to an id, in its order. */
  readonly #waiting = new LinkedQueue<{ readonly lastId: number; run(): void }>();
  #lastId = 0;

  constructor(context: Context, onRevoked: (shard: number) => void) {
    this.#context = context;
    this.#onRevoked = onRevoked;
    context.timers.on("revocation", (now) => this.#onTimeout(now));
  }

  /** Whether any key of the shard is in a member's near cache, or has a pending invalidation. */
  hasAny(shard: number): boolean {
    const grants = this.#shards[shard];
    return grants !== undefined && grants.count + grants.revoking.size > 0;
  }

  countIn(shard: number): number {
    return this.#shards[shard]?.count ?? 0;
  }

  /** The id of the latest revocation that has begun. */
  get lastRevocation(): number {
    return this.#lastId;
  }

  /** Calls `run` once the revocations up to this id have ended, and after the functions that were passed earlier. */
  afterRevocations(lastId: number, run: () => void): void {
    if (this.#waiting.size === 0 && this.#haveEnded(lastId)) run();
    else this.#waiting.push({ lastId, run });
  }

  isRevoking(hash: number): boolean {
    return this.#grantsOf(hash)?.revoking.has(hash) === true;
  }

  isRevokingIn(shard: number): boolean {
    return (this.#shards[shard]?.revoking.size ?? 0) > 0;
  }

  /** Renews a reader's lease. Returns false if the reader may not use its cached entries at the moment. */
  renew(channel: Channel, now: number): boolean {
    const reader = this.#readerOf(channel);
    this.#send(reader);
    if (!this.#mayCache(reader, now)) return false;
    assert(reader.open === undefined, "a reader is sent its revocations before its next lease");
    reader.leaseEndsAtMs = now + LEASE_WAIT_MS;
    return true;
  }

  /**
   * Decides whether the member may cache the answer that is about to be sent. If so, records the member as a reader of
   * the key and returns true.
   */
  grant(channel: Channel, hash: number, now: number): boolean {
    const { directory, guard, shardCount, usage } = this.#context;
    const reader = this.#readerOf(channel);
    const shard = shardOf(hash, shardCount);
    if (this.#written[0].has(hash) || this.#written[1].has(hash) || guard.isHeapShort) return false;
    if (!this.#mayCache(reader, now) || directory.claimsOf(shard).size !== 1) return false;
    this.#shards[shard] ??= { readers: new Map(), count: 0, revoking: new Map() };
    const grants = this.#shards[shard];
    const maxCount = MAX_GRANTS[usage.isAtomic ? "atomic" : "sharded"];
    if (grants.count >= maxCount) this.revokeShard(shard, now, maxCount / 2);
    const readers = grants.readers.get(hash) ?? [];
    if (readers.includes(reader)) return true;
    grants.readers.set(hash, readers.concat(reader));
    grants.count += 1;
    return true;
  }

  /**
   * Invalidates a key in the near caches of all its readers, and returns true if it was cached. The writer is skipped,
   * because it has already dropped the key itself.
   */
  revoke(hash: number, now: number, writer?: Channel): boolean {
    const grants = this.#grantsOf(hash);
    if (grants?.readers.has(hash) !== true) return false;
    this.#written[0].add(hash);
    this.#revoke(grants, hash, now, writer);
    return true;
  }

  revokeShard(shard: number, now: number, keptCount = 0): void {
    const grants = this.#shards[shard];
    if (grants === undefined) return;
    for (const hash of grants.readers.keys()) {
      if (grants.count <= keptCount) return;
      this.#revoke(grants, hash, now, undefined);
    }
  }

  onRevoked(channel: Channel, id: number): void {
    const revocation = this.#revocations.get(id);
    if (revocation?.reader.channel === channel) this.#end(revocation);
  }

  /** Sends the cache invalidations that have been collected since the last flush. */
  flush(): void {
    for (let reader = this.#due.pop(); reader !== undefined; reader = this.#due.pop())
      this.#send(reader);
  }

  sweep(): void {
    if (this.#written[0].size + this.#written[1].size > 0)
      this.#written = [new Set(), this.#written[0]];
  }

  #onTimeout(now: number): void {
    this.flush();
    const late = new Set<Reader>();
    // A batch goes to the backup while its keys are revoked, so a reader delays it only from its commit on.
    const lastAwaited = this.#context.usage.isAtomic
      ? (this.#waiting.first?.lastId ?? 0)
      : Infinity;
    for (const revocation of this.#revocations.values()) {
      if (revocation.hasSeenTick) late.add(revocation.reader);
      revocation.hasSeenTick = revocation.id <= lastAwaited;
      if (now < revocation.endsAtMs) this.#scheduleTick(revocation, now);
      else this.#end(revocation);
    }
    for (const { lateness } of late) lateness.add(TICK_MS, now);
  }

  #scheduleTick({ endsAtMs }: Revocation, now: number): void {
    this.#context.timers.setIfEarlier("revocation", Math.min(endsAtMs, now + TICK_MS));
  }

  #mayCache({ lateness }: Reader, now: number): boolean {
    return !lateness.isBarred(now) && !this.#context.directory.hasShortTimeout;
  }

  #grantsOf(hash: number): ShardGrants | undefined {
    return this.#shards[shardOf(hash, this.#context.shardCount)];
  }

  #readerOf(channel: Channel): Reader {
    const reader = this.#readers.get(channel) ?? {
      channel,
      // The holder's own cache needs no lease from it.
      leaseEndsAtMs: channel.isOwn ? Infinity : Number.NEGATIVE_INFINITY,
      lateness: new Lateness(),
      unsent: [],
      open: undefined,
    };
    this.#readers.set(channel, reader);
    return reader;
  }

  #revoke(grants: ShardGrants, hash: number, now: number, writer: Channel | undefined): void {
    for (const reader of grants.readers.get(hash) ?? []) {
      grants.count -= 1;
      if (reader.channel === writer) continue;
      if (now < reader.leaseEndsAtMs) {
        reader.open ??= this.#begin(reader, now);
        reader.open.hashes.push(hash);
        grants.revoking.set(hash, (grants.revoking.get(hash) ?? 0) + 1);
      }
      if (reader.unsent.push(hash) >= MAX_UNSENT) this.#send(reader);
    }
    grants.readers.delete(hash);
    assert(grants.count >= grants.readers.size, "each grant is counted");
  }

  #begin(reader: Reader, now: number): Revocation {
    this.#lastId += 1;
    const endsAtMs = reader.leaseEndsAtMs;
    const revocation = { id: this.#lastId, reader, hashes: [], endsAtMs, hasSeenTick: false };
    this.#revocations.set(revocation.id, revocation);
    this.#due.push(reader);
    this.#scheduleTick(revocation, now);
    return revocation;
  }

  #send(reader: Reader): void {
    if (reader.unsent.length === 0) return;
    reader.channel.send({ kind: "revoke", id: reader.open?.id ?? 0, hashes: reader.unsent });
    reader.unsent = [];
    reader.open = undefined;
  }

  #end({ id, hashes }: Revocation): void {
    this.#revocations.delete(id);
    for (const hash of hashes) {
      const { revoking } = this.#grantsOf(hash) as ShardGrants;
      const left = (revoking.get(hash) ?? 0) - 1;
      assert(left >= 0, "each revocation ends once");
      if (left > 0) revoking.set(hash, left);
      else revoking.delete(hash);
      this.#onRevoked(shardOf(hash, this.#context.shardCount));
    }
    while (this.#waiting.first !== undefined && this.#haveEnded(this.#waiting.first.lastId))
      this.#waiting.shift()?.run();
  }

  #haveEnded(lastId: number): boolean {
    return this.#revocations.size === 0 || (this.#revocations.keys().next().value ?? 0) > lastId;
  }
}
