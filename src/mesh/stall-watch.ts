// Detects a stall of this process that is long enough for other members to go on without it. A lone member cannot
// be replaced, so it runs no timer.

import { nextTickMs } from "../base/core/timing/ticks.js";
import type { Clock } from "../base/time/clock.js";
import type { Membership } from "./core/member-lookup.js";

/** Detects that this process has stalled, by measuring the time between consecutive `onStep` calls. */
export class StallWatch {
  readonly #clock: Clock;
  readonly #membership: Membership;
  readonly #stallMs: number;
  /**
   * When `onStep` was last called, by the monotonic clock and by the wall clock. Undefined if this member was alone in
   * the cluster at that time.
   */
  #steppedAt: { now: number; wallMs: number } | undefined;

  constructor(clock: Clock, membership: Membership, stallMs: number) {
    this.#clock = clock;
    this.#membership = membership;
    this.#stallMs = stallMs;
  }

  /**
   * Whether `onStep` must be called to resume stall detection. This is true if detection was turned off because this
   * member was alone, and another member has since joined.
   */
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

  /**
   * Whether so much time has passed since the last `onStep` call that the process must have stalled. The wall clock is
   * checked too, because the monotonic clock may not advance while the machine is suspended.
   */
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
