// Notices a stall of this process that is long enough for others to take its shards. Nobody can replace a member that
// is alone, so such a member sleeps.

import type { Clock } from "../base/clock.js";
import { nextTickMs } from "../base/core/ticks.js";
import type { Membership } from "../mesh/core/member-lookup.js";

/** The gaps between the steps of one group of shards. */
export class StallWatch {
  readonly #clock: Clock;
  readonly #membership: Membership;
  readonly #stallMs: number;
  /** Undefined if this member was alone at the last step. */
  #steppedAt: { now: number; wallMs: number } | undefined;

  constructor(clock: Clock, membership: Membership, stallMs: number) {
    this.#clock = clock;
    this.#membership = membership;
    this.#stallMs = stallMs;
  }

  /** Whether it has been asleep, and another member has joined. */
  get needsStep(): boolean {
    return this.#steppedAt === undefined && !this.#isAlone;
  }

  get nextAtMs(): number {
    if (this.#steppedAt === undefined) return Infinity;
    return nextTickMs(this.#steppedAt.now, Math.ceil(this.#stallMs / 2));
  }

  onStep(now: number): void {
    this.#steppedAt = this.#isAlone ? undefined : { now, wallMs: this.#clock.wallClockMs() };
  }

  /** Only the time of day shows that the machine has slept. */
  hasStalled(now: number): boolean {
    const last = this.#steppedAt;
    if (last === undefined) return false;
    const gapMs = Math.max(now - last.now, this.#clock.wallClockMs() - last.wallMs);
    return gapMs >= 1.5 * this.#stallMs;
  }

  get #isAlone(): boolean {
    return this.#membership.liveMembers().size === 0;
  }
}
