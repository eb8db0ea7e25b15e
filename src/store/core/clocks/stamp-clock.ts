// The hybrid logical clock that timestamps a member's writes. When the member sees a timestamp that is ahead of its
// wall clock, this clock jumps forward, for all shards of the store. A new write therefore never looks older than an
// earlier write that was stamped by a wrong clock.

import type { Membership } from "../../../mesh/core/member-lookup.js";

/**
 * A timestamp that is more than this (one year) ahead of the wall clock does not advance the hybrid logical clock.
 * Otherwise one forged timestamp would spread to every shard, and other members reject timestamps that are decades
 * ahead.
 */
const MAX_LEAD_MS = 365 * 86_400_000;

/** Generates the hybrid logical timestamps, in microseconds, of one store at one member. */
export class StampClock {
  readonly #membership: Pick<Membership, "wallMs">;
  /**
   * The largest offset seen so far of any write's timestamp from the local monotonic clock. Adding it to the monotonic
   * clock gives a time that is never behind those timestamps.
   */
  #seenOffsetMs = Number.NEGATIVE_INFINITY;

  constructor(membership: Pick<Membership, "wallMs">) {
    this.#membership = membership;
  }

  at(now: number): number {
    return 1_000 * Math.floor(Math.max(0, this.#membership.wallMs(now), this.#seenOffsetMs + now));
  }

  see(stamp: number, now: number): void {
    const seenMs = Math.floor(stamp / 1_000);
    if (seenMs > this.#membership.wallMs(now) + MAX_LEAD_MS) return;
    this.#seenOffsetMs = Math.max(this.#seenOffsetMs, seenMs - now);
  }
}
