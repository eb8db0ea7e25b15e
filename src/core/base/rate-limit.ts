// A token bucket; the caller passes in the time.

/** A token this near to a whole one counts as one: adding up fractions loses a little. */
const WHOLE_TOKEN = 1 - 1e-6;

/** Lets `perSecond` things happen in a second, with a burst of as many, or of that number. */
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
   * Takes so many tokens; returns whether there was one at all. What is taken beyond those that were
   * there is owed.
   */
  take(now: number, amount = 1): boolean {
    this.#fill(now);
    if (this.#tokens < WHOLE_TOKEN) return false;
    this.#tokens -= amount;
    return true;
  }

  /** How many tokens are there; below 0 where some are owed. */
  left(now: number): number {
    this.#fill(now);
    return this.#tokens;
  }

  /** Takes so many tokens, whether they are there or not. */
  use(amount: number, now: number): void {
    this.#fill(now);
    this.#tokens -= amount;
  }

  /** Gives a token back that was taken for nothing. */
  giveBack(): void {
    this.#tokens += 1;
  }

  /** When the next token is there: `now` when one is there already. */
  nextAtMs(now: number): number {
    this.#fill(now);
    if (this.#tokens >= WHOLE_TOKEN) return now;
    // A whole number of milliseconds, so that a wake-up at that time always finds the token whole.
    return this.#filledAtMs + Math.ceil(((WHOLE_TOKEN - this.#tokens) * 1_000) / this.#perSecond);
  }

  #fill(now: number): void {
    // On a busy machine something is told of later than what happened after it: no time counts twice.
    if (now <= this.#filledAtMs) return;
    const elapsedMs = now - this.#filledAtMs;
    this.#filledAtMs = now;
    this.#tokens = Math.min(this.#burst, this.#tokens + (elapsedMs * this.#perSecond) / 1_000);
  }
}
