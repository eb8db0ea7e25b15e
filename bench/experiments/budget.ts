// Limits how long an experiment may run. The limit is in CPU time, so that other load on the machine matters little.
// The clock is passed in, because the simulator's code reads no real clock.

/** A budget of CPU time, which starts running when it is created. */
export class Budget {
  readonly #nowMs: () => number;
  readonly #endMs: number;

  constructor(nowMs: () => number, durationMs: number) {
    this.#nowMs = nowMs;
    this.#endMs = nowMs() + durationMs;
  }

  get isSpent(): boolean {
    return this.#nowMs() >= this.#endMs;
  }

  /** Creates a budget that starts now, with a fraction (0 to 1) of this budget's remaining time. */
  share(share: number): Budget {
    return new Budget(this.#nowMs, Math.max(0, this.#endMs - this.#nowMs()) * share);
  }
}
