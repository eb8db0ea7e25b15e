// Decides whether this process has stalled: it has if work runs much later than it was due. Each user passes its own
// deadlines and threshold, because a stall that matters to one protocol is noise to another.
//
// `StallWatch` in `src/mesh` does not use this. It fences a holder, so it must also see a suspended machine, whose
// monotonic clock has stood still.

export class StallMeter {
  /** When the latest stall ended. */
  endedAtMs = Number.NEGATIVE_INFINITY;
  readonly #thresholdMs: number;

  constructor(thresholdMs: number) {
    this.#thresholdMs = thresholdMs;
  }

  /**
   * Returns the duration of the stall that ends now, or 0. A deadline stays overdue until its timer runs, and several
   * timers may be late together, so time that an earlier stall has covered is not counted again.
   */
  measure(dueAtMs: number, now: number): number {
    const durationMs = now - Math.max(dueAtMs, this.endedAtMs);
    if (durationMs < this.#thresholdMs) return 0;
    this.endedAtMs = now;
    return durationMs;
  }
}
