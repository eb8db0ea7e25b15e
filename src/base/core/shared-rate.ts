// A per-second budget that all callers share. While half of it is left, a caller may take any amount; below
// that, each gets only its share.

import { RateLimit } from "./rate-limit.js";

/** The fraction of the budget that one caller may use while it is scarce. */
const SHARE = 1 / 4;
/** Maximum number of callers tracked. The oldest is evicted first. */
export const MAX_CALLERS = 1_024;

/** The rate of all callers together. */
export class SharedRate {
  readonly #perSecond: number;
  readonly #all: RateLimit;
  readonly #callers = new Map<string, RateLimit>();

  constructor(perSecond: number, now: number) {
    this.#perSecond = perSecond;
    this.#all = new RateLimit(perSecond, now);
  }

  /** Charges a caller, and returns whether it may proceed. An amount beyond the balance becomes a debt. */
  take(caller: string, amount: number, now: number): boolean {
    if (!this.isOpenTo(caller, now)) return false;
    this.use(caller, amount, now);
    return true;
  }

  /** Whether a caller may take something now. */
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

  /** How much of one second's budget is in use. */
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
