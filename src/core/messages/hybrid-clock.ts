// A hybrid logical clock: close to the wall clock, and later than every timestamp seen before.

import { MOST_LEAD_MS } from "./topic-timing.js";

/** Steps within one millisecond; more of them run into the next one. */
const STEPS_PER_MS = 4_096;

/** Gives times that sort messages of different publishers: whoever had seen one writes a later one. */
export class HybridClock {
  #latest = 0;

  /** A time later than all before. `wallMs`: the time of day, in milliseconds since 2024. */
  tick(wallMs: number): number {
    this.#latest = Math.max(this.#latest + 1, Math.floor(wallMs) * STEPS_PER_MS);
    return this.#latest;
  }

  /** A message with that time was seen. */
  see(time: number, wallMs: number): void {
    if (time > (wallMs + MOST_LEAD_MS) * STEPS_PER_MS) return;
    this.#latest = Math.max(this.#latest, time);
  }
}
