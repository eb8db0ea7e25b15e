// Backoff for something that keeps failing, and whose retries are costly for others.

import { backoffMs } from "../random.js";
import type { BackoffRange } from "../timing/shared-timing.js";

/**
 * Tracks the pause before the next retry, which doubles with each relapse. A failure is a relapse unless it follows a
 * failure-free period at least as long as the maximum pause.
 */
export class Relapses {
  #range: BackoffRange;
  #count = 0;

  constructor(range: BackoffRange) {
    this.#range = range;
  }

  get pauseMs(): number {
    return backoffMs(this.#count + 1, this.#range);
  }

  /**
   * Records a failure. `calmMs` is the length of the failure-free period before it. If the failure is not a relapse,
   * the backoff restarts at `baseMs`.
   */
  onFault(calmMs: number, baseMs = this.#range.baseMs): void {
    this.#count = calmMs < this.#range.maxMs ? this.#count + 1 : 0;
    if (this.#count === 0) this.#range = { ...this.#range, baseMs };
  }
}
