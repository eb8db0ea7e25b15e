// How long something that keeps failing is left out, where each new try costs others.

import { backoffMs } from "./random.js";
import type { BackoffRange } from "./shared-timing.js";

/** The pause doubles with each relapse. A fault is a relapse unless the calm before it has lasted the longest pause. */
export class Relapses {
  #range: BackoffRange;
  #count = 0;

  constructor(range: BackoffRange) {
    this.#range = range;
  }

  get pauseMs(): number {
    return backoffMs(this.#count + 1, this.#range);
  }

  /** `baseMs` is the first pause, if this fault is no relapse. */
  onFault(calmMs: number, baseMs = this.#range.baseMs): void {
    this.#count = calmMs < this.#range.maxMs ? this.#count + 1 : 0;
    if (this.#count === 0) this.#range = { ...this.#range, baseMs };
  }
}
