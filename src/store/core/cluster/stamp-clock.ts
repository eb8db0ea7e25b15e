// The hybrid logical clock that timestamps a member's writes. Seeing a timestamp ahead of the wall clock advances this
// clock for the whole store. So a clock that was wrong in the past cannot make a later write look older than an earlier
// write.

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
   * The largest difference so far between a write's timestamp and the local monotonic clock at the time when that write
   * was seen.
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
