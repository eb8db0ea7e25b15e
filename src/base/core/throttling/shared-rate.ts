// A per-second budget that all callers share. While at least half of the budget is left, a caller may use any amount.
// Below that, each caller is limited to its share.

import { RateLimit } from "./rate-limit.js";

/** The fraction of the per-second budget that one caller may use once less than half of the budget is left. */
const SHARE = 1 / 4;
/** Maximum number of callers tracked. The oldest is evicted first. */
export const MAX_CALLERS = 1_024;

/**
 * A per-second budget that all callers share. When less than half of the budget is left, each caller is also limited
 * individually.
 */
export class SharedRate {
  readonly #perSecond: number;
  readonly #all: RateLimit;
  readonly #callers = new Map<string, RateLimit>();

  constructor(perSecond: number, now: number) {
    this.#perSecond = perSecond;
    this.#all = new RateLimit(perSecond, now);
  }

  /**
   * Charges `amount` to the caller and returns true, or returns false if the caller is throttled. An amount beyond the
   * balance becomes a debt.
   */
  take(caller: string, amount: number, now: number): boolean {
    if (!this.isOpenTo(caller, now)) return false;
    this.use(caller, amount, now);
    return true;
  }

  /** Whether the caller may use the budget now. */
  isOpenTo(caller: string, now: number): boolean {
    const left = this.#all.left(now);
    if (left >= this.#perSecond / 2) return true;
    return left > 0 && this.#rateOf(caller, now).left(now) > 0;
  }

  /** Charges a caller that {@link isOpenTo} admitted. */
  use(caller: string, amount: number, now: number): void {
    this.#all.use(amount, now);
    this.#rateOf(caller, now).use(amount, now);
  }

  /** Returns how much of the shared per-second budget is currently used up. */
  used(now: number): number {
    return Math.round(this.#perSecond - this.#all.left(now));
  }

  #rateOf(caller: string, now: number): RateLimit {
    let rate = this.#callers.get(caller);
    if (rate !== undefined) return rate;
    rate = new RateLimit(this.#perSecond * SHARE, now);
    this.#callers.set(caller, rate);
    const [oldest] = this.#callers.keys();
    if (this.#callers.size > MAX_CALLERS && oldest !== undefined) this.#callers.delete(oldest);
    return rate;
  }
}
