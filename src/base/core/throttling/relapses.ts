// Exponential backoff for a member that keeps failing, where each retry is costly for other members.

import { backoffMs } from "../random.js";
import type { BackoffRange } from "../timing/shared-timing.js";

/**
 * Tracks the backoff before the next retry. The backoff doubles with each relapse, which is a failure that follows the
 * previous one too soon. It resets after a failure-free period at least as long as the maximum backoff.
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
   * Records a failure. `calmMs` is the length of the failure-free period before it. If that period is shorter than the
   * maximum backoff, the backoff doubles. Otherwise it restarts at `baseMs`.
   */
  onFault(calmMs: number, baseMs = this.#range.baseMs): void {
    this.#count = calmMs < this.#range.maxMs ? this.#count + 1 : 0;
    if (this.#count === 0) this.#range = { ...this.#range, baseMs };
  }
}
