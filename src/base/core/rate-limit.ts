// A token bucket; the caller passes in the time.

/** Tolerance for rounding: adding up fractions of a token loses a little. */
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

  /** Takes `amount` tokens if at least one is available, and returns whether it did. Any excess becomes a debt. */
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

  /** Refunds tokens. */
  giveBack(amount = 1): void {
    this.#tokens += amount;
  }

  /** When the next token is available; `now` if one already is. */
  nextAtMs(now: number): number {
    this.#fill(now);
    if (this.#tokens >= WHOLE_TOKEN) return now;
    // A whole number of milliseconds, so that a wake-up at that time always finds the token whole.
    return this.#filledAtMs + Math.ceil(((WHOLE_TOKEN - this.#tokens) * 1_000) / this.#perSecond);
  }

  #fill(now: number): void {
    // On a busy machine, timestamps can arrive out of order. No time may count twice.
    if (now <= this.#filledAtMs) return;
    const elapsedMs = now - this.#filledAtMs;
    this.#filledAtMs = now;
    this.#tokens = Math.min(this.#burst, this.#tokens + (elapsedMs * this.#perSecond) / 1_000);
  }
}
