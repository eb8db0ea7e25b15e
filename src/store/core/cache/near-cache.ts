// Caches the answers to reads, so that this member can serve repeated reads without calling the keys' holders.
//
// Invariant: a cache entry is used only if both of these hold:
// - This member has a valid lease from the holder, received on the same link as the entry. The holder's invalidation of
//   an entry always arrives before the next lease on that link.
// - The entry's shard has had a single, unchanged claim since the read was sent.

import { assert } from "../../../base/core/assert.js";
import type { Channel } from "../channels/channel.js";
import type { StoreContext } from "../context/store-context.js";
import { isCacheable, type Operation } from "../model/operation.js";
import type { Answer } from "../model/store-frames.js";
import { clockAt, MAX_USES } from "../model/store-frames.js";
import type { Lease, Leases } from "./leases.js";
import { RecentReads } from "./recent-reads.js";

/** The heap overhead of an entry, in addition to its key and value. */
const ENTRY_BYTES = 300;
/** The largest fraction of the cache that a single entry may use. */
const ENTRY_SHARE = 1 / 16;
/**
 * An entry is used for only this fraction of the value's remaining lifetime, because the holder's clock may run faster.
 */
const LIFETIME_SHARE = 0.9;
const REPORT_HITS_MS = 1_000;

interface Entry {
  readonly key: string;
  readonly answer: Answer;
  readonly lease: Lease;
  readonly claimVersion: number;
  readonly askedAtMs: number;
  readonly endsAtMs: number;
}

/** A pending read that has requested a grant, which is the holder's permission to cache the answer. */
export interface GrantRequest {
  readonly lease: Lease;
  readonly claimVersion: number;
  readonly askedAtMs: number;
}

type Context = Pick<
  StoreContext,
  "mesh" | "directory" | "shardCount" | "rules" | "guard" | "wake" | "timers" | "shortage"
>;

/** The near cache of one store. */
export class NearCache {
  /** The number of reads answered from the cache. */
  hitCount = 0;
  readonly #context: Context;
  readonly #leases: Leases;
  /**
   * The cached entries by key hash, in two maps that approximate LRU eviction. When `#recent` fills half of the cache,
   * it replaces `#older`.
   */
  #recent = new Map<number, Entry>();
  #older = new Map<number, Entry>();
  #recentBytes = 0;
  /** A counter for each shard, incremented whenever the shard's claims change. */
  readonly #claimVersions: number[];
  #reads: RecentReads | undefined;
  /** Entries with hits that have not yet been reported to their holders. */
  readonly #hits = new Set<Entry>();

  constructor(context: Context, leases: Leases) {
    this.#context = context;
    this.#leases = leases;
    this.#claimVersions = Array.from({ length: context.shardCount }, () => 0);
    context.timers.on("hit-report", () => this.#reportHits());
  }

  read({ key, hash, shard, expiryLagMs = Infinity }: Operation, now: number): Answer | undefined {
    const entry = this.#recent.get(hash) ?? this.#promote(hash);
    if (entry?.key !== key || now >= entry.endsAtMs) return undefined;
    if (expiryLagMs !== Infinity && mayLagTooMuch(entry, expiryLagMs, now)) return undefined;
    if (!this.mayUse(entry, shard, now)) return undefined;
    if (this.#context.shortage.evicts && !this.#hits.has(entry)) this.#noteHit(entry, now);
    this.hitCount += 1;
    return entry.answer;
  }

  /**
   * Whether what a request was granted may be used now, unless it has been revoked. A holder's grant to itself also
   * needs that holder's permission to read.
   */
  mayUse({ lease, claimVersion }: GrantRequest, shard: number, now: number): boolean {
    const { channel } = lease;
    if (claimVersion !== this.#claimVersions[shard] || channel.isOver) return false;
    return channel.isOwn || (!this.#mayBeSkipped && this.#leases.use(lease, now));
  }

  /**
   * Decides whether a read that is sent to the holder should ask for permission to cache the answer. Returns undefined
   * if not.
   */
  request(operation: Operation, channel: Channel, now: number): GrantRequest | undefined {
    const { hash, shard, expiryLagMs = Infinity } = operation;
    const { rules, guard } = this.#context;
    if (guard.isHeapShort) return undefined;
    if (operation.wantsGrants) return this.#requestAt(channel, shard, now);
    if (!isCacheable(operation) || channel.isOwn || rules.nearCacheBytes === 0) return undefined;
    this.#reads ??= new RecentReads();
    // Do not cache a rarely read key. A cache entry is usable for only `expiryLagMs`, so it would expire before the
    // next read, and would only cost an invalidation. The threshold is twice `expiryLagMs`, because this code sees only
    // cache misses, and even a hot key misses only once per `expiryLagMs`.
    if (this.#reads.note(hash, now) >= 2 * expiryLagMs) return undefined;
    return this.#requestAt(channel, shard, now);
  }

  onGranted({ key, hash }: Operation, answer: Answer, request: GrantRequest, now: number): void {
    const { lease, claimVersion, askedAtMs } = request;
    const lifetimeMs = answer.expiresAtMs === 0 ? Infinity : answer.expiresAtMs - clockAt(now) - 1;
    const entry = {
      // Copy the key. The application's key may be a slice of a long string, which the entry would otherwise keep
      // alive.
      key: [key.slice(0, 1), key.slice(1)].join(""),
      answer,
      lease,
      claimVersion,
      askedAtMs,
      endsAtMs: askedAtMs + LIFETIME_SHARE * lifetimeMs,
    };
    this.drop(hash);
    if (bytesOf(entry) > ENTRY_SHARE * this.#context.rules.nearCacheBytes) return;
    this.#add(hash, entry);
    this.#context.guard.onGrown(bytesOf(entry));
  }

  drop(hash: number): void {
    const entry = this.#recent.get(hash);
    if (entry === undefined) return void this.#older.delete(hash);
    this.#recent.delete(hash);
    this.#recentBytes -= bytesOf(entry);
    assert(!this.#older.has(hash), "a dropped key has no second entry");
  }

  onClaimChanged(shard: number): void {
    this.#claimVersions[shard] = (this.#claimVersions[shard] ?? 0) + 1;
  }

  /**
   * Called after the process's memory use has been checked. If little heap is free, drops the less recently used part
   * of the cache.
   */
  onMemoryChecked(): void {
    if (this.#context.guard.isHeapShort) this.#rotateGenerations();
  }

  /**
   * True if this member's application thread has been announced as blocked. Another member may then take over a shard
   * without waiting for this member, so this member's cached entries may be stale.
   */
  get #mayBeSkipped(): boolean {
    const { blocked, membership } = this.#context.mesh;
    return blocked.size > 0 && blocked.has(membership.address);
  }

  #requestAt(channel: Channel, shard: number, now: number): GrantRequest | undefined {
    if (this.#context.directory.claimsOf(shard).size !== 1) return undefined;
    const lease = this.#leases.of(channel);
    if (channel.isOwn) this.#leases.useOwn(now, now);
    else this.#leases.use(lease, now);
    return { lease, claimVersion: this.#claimVersions[shard] ?? 0, askedAtMs: now };
  }

  #promote(hash: number): Entry | undefined {
    const entry = this.#older.get(hash);
    if (entry === undefined) return undefined;
    this.#older.delete(hash);
    this.#add(hash, entry);
    return entry;
  }

  #add(hash: number, entry: Entry): void {
    if (this.#recentBytes + bytesOf(entry) > this.#context.rules.nearCacheBytes / 2)
      this.#rotateGenerations();
    this.#recent.set(hash, entry);
    this.#recentBytes += bytesOf(entry);
  }

  #rotateGenerations(): void {
    this.#reportHits();
    this.#older = this.#recent;
    this.#recent = new Map();
    this.#recentBytes = 0;
  }

  #noteHit(entry: Entry, now: number): void {
    if (this.#hits.add(entry).size > 1) return;
    this.#context.timers.set("hit-report", now + REPORT_HITS_MS);
    this.#context.wake();
  }

  /**
   * Reports cache hits to the holders. Otherwise the holders would see no reads of the most popular keys, and evict
   * them first.
   */
  #reportHits(): void {
    const byChannel = new Map<Channel, string[]>();
    for (const entry of this.#hits) {
      const { channel } = entry.lease;
      const keys = byChannel.get(channel) ?? [];
      byChannel.set(channel, keys);
      keys.push(entry.key);
    }
    for (const [channel, keys] of byChannel)
      while (keys.length > 0) channel.sendUses(keys.splice(0, MAX_USES));
    this.#hits.clear();
  }
}

/**
 * Whether the entry's expiry time may be too far out of date. A touch does not always invalidate the entry, so the error
 * can be as large as the entry's age. It must stay below `expiryLagMs`, and below half of the key's lifetime.
 */
function mayLagTooMuch({ askedAtMs, endsAtMs }: Entry, expiryLagMs: number, now: number): boolean {
  return now - askedAtMs >= Math.min(expiryLagMs, (endsAtMs - askedAtMs) / 2);
}

function bytesOf({ key, answer }: Entry): number {
  return ENTRY_BYTES + key.length + (answer.value?.length ?? 0);
}
