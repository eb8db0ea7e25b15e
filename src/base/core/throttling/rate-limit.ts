// A token bucket; the caller passes in the time.

/**
 * The balance that counts as one token. It is slightly below 1, because adding up fractions of a token has rounding
 * errors.
 */
const WHOLE_TOKEN = 1 - 1e-6;

/** Allows `perSecond` events per second, with a burst that defaults to the same number. */
export class RateLimit {
  readonly #perSecond: number;
  readonly #burst: number;
  #tokens: number;
  #filledAtMs: number;

  constructor(perSecond: number, now: number, burst = perSecond) {
    this.#perSecond = perSecond;
    this.#burst = burst;
    this.#tokens = burst;
    this.#filledAtMs = now;
  }

  /**
   * If at least one token is available, takes `amount` tokens, going into debt if necessary. Returns whether the tokens
   * were taken.
   */
  take(now: number, amount = 1): boolean {
    this.#fill(now);
    if (this.#tokens < WHOLE_TOKEN) return false;
    this.#tokens -= amount;
    return true;
  }

  /** The available tokens; negative while in debt. */
  left(now: number): number {
    this.#fill(now);
    return this.#tokens;
  }

  /** Takes `amount` tokens, going into debt if necessary. */
  use(amount: number, now: number): void {
    this.#fill(now);
    this.#tokens -= amount;
  }

  /** Refunds tokens to the bucket. */
  giveBack(amount = 1): void {
    this.#tokens += amount;
  }

  /** Returns the time at which the next token is available, or `now` if a token is available already. */
  nextAtMs(now: number): number {
    this.#fill(now);
    if (this.#tokens >= WHOLE_TOKEN) return now;
    // Round the wait up to whole milliseconds, so that a complete token is always available when the timer fires.
    return this.#filledAtMs + Math.ceil(((WHOLE_TOKEN - this.#tokens) * 1_000) / this.#perSecond);
  }

  #fill(now: number): void {
    // On a busy machine, timestamps can arrive out of order. Ignore older timestamps, so that no interval is credited
    // twice.
    if (now <= this.#filledAtMs) return;
    const elapsedMs = now - this.#filledAtMs;
    this.#filledAtMs = now;
    this.#tokens = Math.min(this.#burst, this.#tokens + (elapsedMs * this.#perSecond) / 1_000);
  }
}
