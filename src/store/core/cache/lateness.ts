// Tracks how long a reader has delayed writes, and bars it from using its near cache if the delay is excessive.
// Otherwise a busy reader would slow down every write to a key that it has cached.

import { Relapses } from "../../../base/core/throttling/relapses.js";

/** A reader may delay writes for the fraction `share` of the time, plus a burst allowance of `spareMs`. */
const ALLOWED = { share: 0.01, spareMs: 150 };
/**
 * Backoff for a barred reader. The time without a lease doubles with each relapse, because every retry delays writes
 * again.
 */
const BARRED = { baseMs: 10_000, maxMs: 40_000 };

/** The delays that one reader has caused at one holder. */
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
    // Time spent barred does not show that the reader has recovered, so it does not reduce the accumulated delay.
    this.#countedAtMs = this.#barredUntilMs;
  }
}
