// The read leases that this member has received from holders. A lease from a holder lets this member use the entries
// that it cached from that holder. It also shows that the granting holder did not consider this member replaced. So
// this member may serve reads of its own shards while it has leases from one of these groups:
//
// - Holders that form the larger side of any split together with this member.
// - All members that keep copies of its shards. Nobody else could serve those shards without waiting for this member.
//   In a large cluster this group is far smaller.
//
// Invariant: a lease runs from the time of its request, so it expires here before it expires at the granting holder.

import type { Channel } from "../channels/channel.js";
import type { StoreContext } from "../context/store-context.js";
import type { LeaseFrame } from "../model/store-frames.js";
import { clockAt } from "../model/store-frames.js";
import { FEW_HOLDERS } from "../placement/sites.js";
import type { LeasePrefetch } from "./lease-prefetch.js";

const LEASE_MS = 250;
/** How long other members wait for a lease to expire. The margin covers clocks that run at different rates. */
export const LEASE_WAIT_MS = 270;
/** A lease that is in use is renewed this long before its end. */
const RENEWAL_MS = 100;
/**
 * The minimum interval between two lease requests to the same holder: `answered` applies if the holder answered the
 * earlier request, and `unanswered` if it did not.
 */
const ASK_AGAIN_MS = { answered: 40, unanswered: 1_000 };
/**
 * If the wall clock jumps forward by more than this, the machine has slept or its clock was set. Near-cache leases that
 * were requested before the jump are then invalid.
 */
const CLOCK_JUMP_MS = 15;

/** The lease from the holder at the other end of one link. */
export interface Lease {
  readonly channel: Channel;
  /**
   * The time at which this member requested the most recent lease that allows it to use its near cache. The lease runs
   * from this time.
   */
  sinceMs: number;
  /** The same time, for the most recent lease that allows this member to serve its own shards. */
  ownSinceMs: number;
  /** Whether the latest request is unanswered. */
  isAsked: boolean;
  mayAskAtMs: number;
  /** The time at which a read last needed the lease. */
  usedAtMs: number;
  unusedPrefetches: number;
  renewIfEnding(now: number): void;
}

type Context = Pick<
  StoreContext,
  "mesh" | "directory" | "wallClockMs" | "wake" | "channelTo" | "side"
>;

/** The read leases that this member has received from the holders of one store. */
export class Leases {
  /** Returns the other members that keep copies of the shards that this member holds. */
  keepers = (): readonly string[] => [];
  readonly #context: Context;
  readonly #prefetch: LeasePrefetch;
  readonly #leases = new WeakMap<Channel, Lease>();
  /** The recent leases that count towards serving this member's own shards. */
  #grants: Lease[] = [];
  #ownSinceMs = Number.NEGATIVE_INFINITY;
  #mayAskForOwnAtMs = Number.NEGATIVE_INFINITY;
  /**
   * The wall clock minus the monotonic clock. It jumps after a sleep, because the monotonic clock stops while the
   * machine sleeps.
   */
  #clockOffsetMs = Infinity;
  #wokeAtMs = Number.NEGATIVE_INFINITY;

  constructor(context: Context, prefetch: LeasePrefetch) {
    this.#context = context;
    this.#prefetch = prefetch;
  }

  of(channel: Channel): Lease {
    return this.#leases.get(channel) ?? this.#add(channel);
  }

  forget(channel: Channel): void {
    this.#prefetch.delete(this.of(channel));
  }

  /** Whether cached entries may be used. Renews the lease if it is about to end. */
  use(lease: Lease, now: number): boolean {
    this.#checkClock(now);
    lease.usedAtMs = now;
    lease.unusedPrefetches = 0;
    const leftMs = this.#leftMsOf(lease, now);
    if (leftMs < RENEWAL_MS) {
      this.#requestLease(lease, now);
      this.#prefetch.add(lease);
    }
    return leftMs > 0;
  }

  /**
   * If this holder needs a read lease and has none, returns the members with copies of its shards that have not
   * answered its request.
   */
  awaited(now: number): string[] {
    if (now < this.#ownSinceMs + LEASE_MS || !this.#needsOwn) return [];
    return this.keepers().filter((address) => {
      const channel = this.#context.channelTo(address);
      return channel !== undefined && this.of(channel).isAsked;
    });
  }

  /** Whether this holder may answer a read without the risk of returning stale data. */
  mayAnswer(channel: Channel, madeAtMs: number, now: number): boolean {
    return this.#vouches(channel) || this.useOwn(madeAtMs, now);
  }

  /** Like `mayAnswer`, but requests no lease. */
  isValidFor(channel: Channel, now: number): boolean {
    return now < this.#ownSinceMs + LEASE_MS || !this.#needsOwn || this.#vouches(channel);
  }

  /**
   * Whether this holder may renew a reader's near-cache lease, by the same rule as `mayAnswer`. If the reader cannot
   * vouch for this holder, this also requests a renewal of this holder's own lease, which could otherwise expire before the reader's
   * next request.
   */
  mayRenew(channel: Channel, now: number): boolean {
    if (this.#needsOwn && !this.#vouches(channel)) this.#requestOwnLease(now);
    return this.mayAnswer(channel, now, now);
  }

  /**
   * Whether this holder may serve a read of its own shard that was issued at `madeAtMs`. It may if its lease was valid
   * at that time, which proves that no replacement holder had accepted a write yet. Like {@link use}, this requests a
   * renewal if the lease is about to expire.
   */
  useOwn(madeAtMs: number, now: number): boolean {
    const leftMs = this.#ownSinceMs + LEASE_MS - madeAtMs;
    if (leftMs >= RENEWAL_MS || !this.#needsOwn) return true;
    this.#requestOwnLease(now);
    return leftMs > 0;
  }

  onLease(channel: Channel, { id, allowsCache, allowsOwn }: LeaseFrame, now: number): void {
    const lease = this.of(channel);
    const askedAtMs = Math.min(now, id - clockAt(0));
    lease.mayAskAtMs = askedAtMs + ASK_AGAIN_MS.answered;
    lease.isAsked = false;
    if (allowsCache) lease.sinceMs = askedAtMs;
    if (!allowsOwn) return;
    lease.ownSinceMs = askedAtMs;
    const others = this.#grants.filter(
      (each) => each.channel.address !== channel.address && each.ownSinceMs > this.#ownSinceMs,
    );
    this.#grants = [lease, ...others].sort((a, b) => b.ownSinceMs - a.ownSinceMs);
    this.#countGrants();
  }

  get #needsOwn(): boolean {
    const { directory, side } = this.#context;
    return directory.isReplaceable || !side.prevailsWith([]);
  }

  /**
   * Whether the reader's request proves that this holder has not been replaced, so that no lease is needed. That holds
   * if the reader is another holder, and the two would form the larger side of a split. Any replacement would then have
   * needed the reader's confirmation.
   */
  #vouches({ isOwn, address }: Channel): boolean {
    const { directory, side } = this.#context;
    return !isOwn && directory.isAdmitted(address) && side.prevailsWith([address]);
  }

  /** Extends this holder's own lease to the latest time at which enough members had granted it. */
  #countGrants(): void {
    const { side } = this.#context;
    const granters: string[] = [];
    for (const { channel, ownSinceMs } of this.#grants) {
      granters.push(channel.address);
      if (!side.prevailsWith(granters) && !this.keepers().every((at) => granters.includes(at)))
        continue;
      this.#ownSinceMs = Math.max(this.#ownSinceMs, ownSinceMs);
      return;
    }
  }

  #add(channel: Channel): Lease {
    const lease: Lease = {
      channel,
      sinceMs: Number.NEGATIVE_INFINITY,
      ownSinceMs: Number.NEGATIVE_INFINITY,
      isAsked: false,
      mayAskAtMs: Number.NEGATIVE_INFINITY,
      usedAtMs: Number.NEGATIVE_INFINITY,
      unusedPrefetches: 0,
      renewIfEnding: (now) => {
        if (this.#leftMsOf(lease, now) < RENEWAL_MS) this.#requestLease(lease, now);
      },
    };
    this.#leases.set(channel, lease);
    return lease;
  }

  #checkClock(now: number): void {
    const offsetMs = this.#context.wallClockMs() - now;
    if (offsetMs > this.#clockOffsetMs + CLOCK_JUMP_MS) this.#wokeAtMs = now;
    this.#clockOffsetMs = offsetMs;
  }

  #leftMsOf({ sinceMs }: Lease, now: number): number {
    return sinceMs > this.#wokeAtMs ? sinceMs + LEASE_MS - now : 0;
  }

  #requestOwnLease(now: number): void {
    if (now < this.#mayAskForOwnAtMs) return;
    const { directory, mesh, channelTo } = this.#context;
    const { candidates } = directory;
    this.#mayAskForOwnAtMs = now + ASK_AGAIN_MS.answered;
    // In a small cluster, ask every holder, so that one paused holder delays no read. In a large cluster, ask only the
    // members that keep copies of this holder's shards.
    const keepers = candidates.size > FEW_HOLDERS ? this.keepers() : [];
    let left = keepers.length || FEW_HOLDERS;
    for (const address of keepers.length > 0 ? keepers : candidates.keys()) {
      if (left === 0) return;
      if (address === mesh.membership.address || mesh.blocked.has(address)) continue;
      const channel = channelTo(address);
      if (channel !== undefined && this.#requestLease(this.of(channel), now, true)) left -= 1;
    }
  }

  #requestLease(lease: Lease, now: number, isForOwn = false): boolean {
    if (now < lease.mayAskAtMs) return false;
    // Otherwise an earlier backward step of the wall clock could hide a sleep during this lease.
    this.#checkClock(now);
    lease.mayAskAtMs = now + ASK_AGAIN_MS.unanswered;
    lease.isAsked = true;
    lease.channel.send({ kind: "renew", id: clockAt(now), isForOwn });
    this.#context.wake();
    return true;
  }
}
