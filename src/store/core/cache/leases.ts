// The leases that this member has from holders. One lets it use the entries that it has cached from that holder. Any
// one lets it read the shards that it holds itself, because its giver knew of no successor.
//
// Invariant: a lease counts from when it was asked for, so it ends here before it ends at its giver.

import type { Channel } from "../cluster/channel.js";
import type { StoreContext } from "../cluster/store-context.js";
import type { LeaseFrame } from "../model/store-frames.js";
import { clockAt } from "../model/store-frames.js";

const LEASE_MS = 250;
/** How long others wait for a lease to end. The margin covers clocks that run at different rates. */
export const LEASE_WAIT_MS = 270;
/** A lease that is in use is renewed this long before its end. */
const RENEWAL_MS = 100;
/** The pause before a holder is asked again, after its answer and without one. */
const ASK_AGAIN_MS = { answered: 40, unanswered: 1_000 };
/** So that one blocked holder delays no read. */
const ASKED_HOLDERS = 2;
/** The time of day has jumped ahead by more only if the machine has slept, or its clock was set. */
const CLOCK_JUMP_MS = 15;

/** The lease over one link. */
export interface Lease {
  readonly channel: Channel;
  /** When the latest one that allows caching was asked for. */
  sinceMs: number;
  mayAskAtMs: number;
}

type Context = Pick<StoreContext, "mesh" | "directory" | "wallClockMs" | "wake" | "channelTo">;

/** The leases of one store. */
export class Leases {
  readonly #context: Context;
  readonly #leases = new WeakMap<Channel, Lease>();
  #ownSinceMs = Number.NEGATIVE_INFINITY;
  #mayAskForOwnAtMs = Number.NEGATIVE_INFINITY;
  /** The time of day less the monotonic clock, which stands still while the machine sleeps. */
  #clockOffsetMs = Infinity;
  #wokeAtMs = Number.NEGATIVE_INFINITY;

  constructor(context: Context) {
    this.#context = context;
  }

  of(channel: Channel): Lease {
    const never = Number.NEGATIVE_INFINITY;
    const lease = this.#leases.get(channel) ?? { channel, sinceMs: never, mayAskAtMs: never };
    this.#leases.set(channel, lease);
    return lease;
  }

  /** Whether cached entries may be used. Renews the lease if it is about to end. */
  use(lease: Lease, now: number): boolean {
    const offsetMs = this.#context.wallClockMs() - now;
    if (offsetMs > this.#clockOffsetMs + CLOCK_JUMP_MS) this.#wokeAtMs = now;
    this.#clockOffsetMs = offsetMs;
    const leftMs = lease.sinceMs > this.#wokeAtMs ? lease.sinceMs + LEASE_MS - now : 0;
    if (leftMs < RENEWAL_MS) this.#ask(lease, now);
    return leftMs > 0;
  }

  /** Another holder would know of a successor, because it confirms each claim. Any other reader needs our lease. */
  mayAnswer({ isOwn, address }: Channel, madeAtMs: number, now: number): boolean {
    return (!isOwn && this.#context.directory.isAdmitted(address)) || this.useOwn(madeAtMs, now);
  }

  /** The same for a near cache. Our lease is renewed with the reader's, or it could end before that one asks again. */
  mayRenew(channel: Channel, now: number): boolean {
    const { directory } = this.#context;
    const needsOwn = directory.isReplaceable && !directory.isAdmitted(channel.address);
    if (needsOwn) this.#askForOwn(now);
    return this.mayAnswer(channel, now, now);
  }

  /** Whether no successor can have taken a write before a read that was made then. Renews as {@link use} does. */
  useOwn(madeAtMs: number, now: number): boolean {
    if (!this.#context.directory.isReplaceable) return true;
    const leftMs = this.#ownSinceMs + LEASE_MS - madeAtMs;
    if (leftMs < RENEWAL_MS) this.#askForOwn(now);
    return leftMs > 0;
  }

  onLease(channel: Channel, { id, allowsCache, allowsOwn }: LeaseFrame, now: number): void {
    const lease = this.of(channel);
    const askedAtMs = Math.min(now, id - clockAt(0));
    lease.mayAskAtMs = askedAtMs + ASK_AGAIN_MS.answered;
    if (allowsCache) lease.sinceMs = askedAtMs;
    if (allowsOwn) this.#ownSinceMs = Math.max(this.#ownSinceMs, askedAtMs);
  }

  #askForOwn(now: number): void {
    if (now < this.#mayAskForOwnAtMs) return;
    const { directory, mesh, channelTo } = this.#context;
    let left = ASKED_HOLDERS;
    this.#mayAskForOwnAtMs = now + ASK_AGAIN_MS.answered;
    for (const address of directory.candidates.keys()) {
      if (left === 0) return;
      if (address === mesh.membership.address || mesh.blocked.has(address)) continue;
      const channel = channelTo(address);
      if (channel !== undefined && this.#ask(this.of(channel), now)) left -= 1;
    }
  }

  #ask(lease: Lease, now: number): boolean {
    if (now < lease.mayAskAtMs || !lease.channel.dialect.hasLeases) return false;
    lease.mayAskAtMs = now + ASK_AGAIN_MS.unanswered;
    lease.channel.send({ kind: "renew", id: clockAt(now) });
    this.#context.wake();
    return true;
  }
}
