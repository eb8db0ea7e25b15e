// A hybrid logical clock: close to the wall clock, and later than every timestamp seen before.

import { MOST_LEAD_MS } from "./topic-timing.js";

/** Steps within one millisecond; more of them run into the next one. */
const STEPS_PER_MS = 4_096;

/** Gives times that sort messages of different publishers: a peer that has seen a message writes a later time. */
export class HybridClock {
  /** Always even. */
  #latest = 0;

  /** The highest time that the next {@link tick} can give. */
  get maxNext(): number {
    return this.#latest + 3;
  }

  /** Moves the clock up to the time of day, in milliseconds since 2024. */
  advance(wallMs: number): void {
    this.#latest = Math.max(this.#latest, Math.floor(wallMs) * STEPS_PER_MS);
  }

  /** A time later than all before. It is odd for a message with headers: that survives a relay which drops them. */
  tick(hasHeaders: boolean): number {
    this.#latest += 2;
    return hasHeaders ? this.#latest + 1 : this.#latest;
  }

  /** Advances the clock past the time of a received message. */
  see(time: number, wallMs: number): void {
    if (time > (wallMs + MOST_LEAD_MS) * STEPS_PER_MS) return;
    this.#latest = Math.max(this.#latest, time - (time % 2));
  }
}
