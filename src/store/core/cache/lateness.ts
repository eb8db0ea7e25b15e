// Tracks how long a reader has delayed writes, and bars it from using its near cache if the delay is excessive.
// Otherwise a busy reader would slow down every write to a key that it has cached.

import { Relapses } from "../../../base/core/throttling/relapses.js";

/**
 * How much a member with a near cache may delay writes by acknowledging invalidations late. The delays may add up to
 * the fraction `share` of the elapsed time, plus a burst allowance of `spareMs`.
 */
const ALLOWED = { share: 0.01, spareMs: 150 };
/**
 * How long a reader that has delayed writes is denied a lease for its near cache. The time doubles, up to `maxMs`, if
 * the reader soon delays writes again, because every new lease risks further delays.
 */
const BARRED = { baseMs: 10_000, maxMs: 40_000 };

/**
 * Tracks how long one reader's near cache has delayed writes at one holder, and bars the reader from caching if the
 * delay is excessive.
 */
export class Lateness {
  #lateMs = 0;
  #countedAtMs = Number.NEGATIVE_INFINITY;
  #barredUntilMs = Number.NEGATIVE_INFINITY;
  readonly #relapses = new Relapses(BARRED);

  isBarred(now: number): boolean {
    return now < this.#barredUntilMs;
  }

  add(lateMs: number, now: number): void {
    if (this.isBarred(now)) return;
    const forgivenMs = ALLOWED.share * (now - this.#countedAtMs);
    this.#lateMs = Math.max(0, this.#lateMs - forgivenMs) + lateMs;
    this.#countedAtMs = now;
    if (this.#lateMs <= ALLOWED.spareMs) return;
    this.#relapses.onFault(now - this.#barredUntilMs);
    this.#barredUntilMs = now + this.#relapses.pauseMs;
    // Time during which the reader is barred from caching does not show that it has recovered, so that time does not
    // reduce the accumulated delay.
    this.#countedAtMs = this.#barredUntilMs;
  }
}
