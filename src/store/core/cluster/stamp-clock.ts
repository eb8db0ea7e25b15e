// The clock from which a member takes its stamps. A stamp that is ahead of the time of day sets it forward for the whole
// store, so that a clock which was once wrong cannot make a later write count as an earlier one.

import type { Membership } from "../../../mesh/core/member-lookup.js";

/** A year. Other members reject stamps that are decades ahead, so a forged one must not spread to every shard. */
const MAX_LEAD_MS = 365 * 86_400_000;

/** The stamps of one store at one member. */
export class StampClock {
  readonly #membership: Pick<Membership, "wallMs">;
  /** By the stamps that it has seen: the time at which the monotonic clock was 0. */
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
