// A hybrid logical clock: close to the wall clock, and later than every plausible timestamp seen before.

import { MAX_CLOCK_LEAD_MS } from "./topic-timing.js";

/**
 * The number of logical clock values within one millisecond. If they are used up, the clock advances into the next
 * millisecond.
 */
const STEPS_PER_MS = 4_096;

/**
 * Produces timestamps that order the messages of different publishers. After a peer has seen a message, its own
 * messages get later timestamps.
 */
export class HybridClock {
  /** The latest timestamp, without the low bit that marks a message with headers. It is therefore always even. */
  #latest = 0;

  /** An upper bound on the timestamp that the next {@link tick} will return, unless the clock is advanced first. */
  get maxNext(): number {
    return this.#latest + 3;
  }

  /** Advances the clock to the wall-clock time `wallMs`, given in milliseconds since 2024. */
  advance(wallMs: number): void {
    this.#latest = Math.max(this.#latest, Math.floor(wallMs) * STEPS_PER_MS);
  }

  /** Returns a timestamp later than all previous ones. */
  tick(): number {
    this.#latest += 1;
    return this.#latest;
  }

  /**
   * Advances the clock to the time of a received message. Ignores a time that is more than `MAX_CLOCK_LEAD_MS` ahead of
   * the wall clock.
   */
  see(time: number, wallMs: number): void {
    if (time > (wallMs + MAX_CLOCK_LEAD_MS) * STEPS_PER_MS) return;
    this.#latest = Math.max(this.#latest, time);
  }
}
