// The answers that this member may repeat without asking their holders.
//
// Invariant: an entry is used only under a lease from the link that granted it, and only while its shard has had one
// unchanged claim since it was asked for. Each revocation arrives before the lease that follows it.

import { assert } from "../../../base/core/assert.js";
import type { Channel } from "../cluster/channel.js";
import type { StoreContext } from "../cluster/store-context.js";
import type { Operation } from "../model/operation.js";
import type { Answer } from "../model/store-frames.js";
import { clockAt, MAX_USES } from "../model/store-frames.js";
import type { Lease, Leases } from "./leases.js";
import { RecentReads } from "./recent-reads.js";

/** The heap that an entry takes beside its key and value. */
const ENTRY_BYTES = 300;
/** No entry takes more of the cache. */
const ENTRY_SHARE = 1 / 16;
/** An entry is used for this share of its lifetime, because the holder's clock may run faster. */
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

/** A read that has asked for a grant. */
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
  /** The reads that it has answered. */
  hitCount = 0;
  readonly #context: Context;
  readonly #leases: Leases;
  /** By hash. When the recent entries fill half of the cache, they replace the older ones. */
  #recent = new Map<number, Entry>();
  #older = new Map<number, Entry>();
  #recentBytes = 0;
  /** By shard: rises with each change of its claims. */
  readonly #claimVersions: number[];
  #reads: RecentReads | undefined;
  /** The entries whose hits their holders have not heard of. */
  readonly #hits = new Set<Entry>();

  constructor(context: Context, leases: Leases) {
    this.#context = context;
    this.#leases = leases;
    this.#claimVersions = Array.from({ length: context.shardCount }, () => 0);
    context.timers.on("hit-report", () => this.#reportHits());
  }

  read({ key, hash, shard, expiryLagMs = Infinity }: Operation, now: number): Answer | undefined {
    const entry = this.#recent.get(hash) ?? this.#promote(hash);
    if (
      entry?.key !== key ||
      entry.claimVersion !== this.#claimVersions[shard] ||
      now >= entry.endsAtMs
    )
      return undefined;
    if (now >= entry.askedAtMs + expiryLagMs) return undefined;
    if (entry.lease.channel.isOver || this.#mayBeSkipped) return undefined;
    if (!this.#leases.use(entry.lease, now)) return undefined;
    if (this.#context.shortage.evicts && !this.#hits.has(entry)) this.#noteHit(entry, now);
    this.hitCount += 1;
    return entry.answer;
  }

  /** Decides whether a read that goes to its holder asks for a grant. */
  request(operation: Operation, channel: Channel, now: number): GrantRequest | undefined {
    const { hash, shard, expiryLagMs = Infinity } = operation;
    const { rules, directory, guard } = this.#context;
    if (rules.nearCacheBytes === 0 || !channel.dialect.hasLeases || guard.isHeapShort)
      return undefined;
    this.#reads ??= new RecentReads();
    // An entry that is too old at the next read only costs a revocation. A busy key comes here once in each lag.
    if (this.#reads.note(hash, now) >= 2 * expiryLagMs) return undefined;
    if (directory.claimsOf(shard).size !== 1) return undefined;
    const lease = this.#leases.of(channel);
    this.#leases.use(lease, now);
    return { lease, claimVersion: this.#claimVersions[shard] ?? 0, askedAtMs: now };
  }

  onGranted({ key, hash }: Operation, answer: Answer, request: GrantRequest, now: number): void {
    const { lease, claimVersion, askedAtMs } = request;
    const lifetimeMs = answer.expiresAtMs === 0 ? Infinity : answer.expiresAtMs - clockAt(now) - 1;
    const entry = {
      // The application's key may be a slice of a long string, which it would keep alive.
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

  /** The guard has looked at the memory. */
  onMemoryChecked(): void {
    if (this.#context.guard.isHeapShort) this.#age();
  }

  /** A confirmation of a claim need not wait for a member that is marked as blocked. */
  get #mayBeSkipped(): boolean {
    const { blocked, membership } = this.#context.mesh;
    return blocked.size > 0 && blocked.has(membership.address);
  }

  #promote(hash: number): Entry | undefined {
    const entry = this.#older.get(hash);
    if (entry === undefined) return undefined;
    this.#older.delete(hash);
    this.#add(hash, entry);
    return entry;
  }

  #add(hash: number, entry: Entry): void {
    if (this.#recentBytes + bytesOf(entry) > this.#context.rules.nearCacheBytes / 2) this.#age();
    this.#recent.set(hash, entry);
    this.#recentBytes += bytesOf(entry);
  }

  #age(): void {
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

  /** Or the holders would evict the most popular keys first. */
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

function bytesOf({ key, answer }: Entry): number {
  return ENTRY_BYTES + key.length + (answer.value?.length ?? 0);
}
