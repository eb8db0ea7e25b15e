// Decides when a reader has made writes wait for so long that it must do without its near cache.
// Without it, a busy reader sets the pace of every write to a key that it has read.

import { Relapses } from "../../../base/core/relapses.js";

/** A reader may be late for this share of the time, and for `spareMs` beyond that. */
const ALLOWED = { share: 0.01, spareMs: 150 };
/** The time without a lease doubles with each relapse, because each new try delays writes again. */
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
    // Time without a lease proves nothing, so it forgives nothing.
    this.#countedAtMs = this.#barredUntilMs;
  }
}
