// The primary's clock, and the timer that starts a batch for its background work, such as expiring keys.

import type { Clock } from "../../base/time/clock.js";

const RETRY_MS = 1_000;
/** A smaller step of the wall clock goes unnoticed. */
export const CLOCK_STEP_MS = 5;

/** Returns the wall clock in microseconds. The wall clock has only milliseconds, so the monotonic clock adds the rest. */
export function microsecondClock(clock: Clock): () => number {
  let offsetMs = 0;
  let last = 0;
  return () => {
    const nowMs = clock.now();
    const wallMs = Math.floor(clock.wallClockMs());
    offsetMs = Math.min(Math.max(offsetMs, wallMs - nowMs), wallMs + 0.999 - nowMs);
    const micros = Math.floor(1_000 * (nowMs + offsetMs));
    const wasSetBack = micros < last - 1e6;
    last = micros > last || wasSetBack ? micros : last + 1;
    return last;
  };
}

/** Returns a function that says whether the wall clock has moved against the monotonic clock since it last said so. */
export function stepDetector(clock: Clock): () => boolean {
  let knownMs = clock.wallClockMs() - clock.now();
  return () => {
    // The process may be interrupted between two readings, so the offset is known only within bounds.
    const beforeMs = clock.now();
    const wallMs = clock.wallClockMs();
    const leastMs = wallMs - clock.now();
    const mostMs = wallMs - beforeMs;
    if (leastMs < knownMs + CLOCK_STEP_MS && mostMs > knownMs - CLOCK_STEP_MS) return false;
    knownMs = mostMs;
    return true;
  };
}

export class WakeTimer {
  readonly #clock: Clock;
  readonly #wake: () => Promise<unknown>;
  #atMs = Infinity;
  #cancel: (() => void) | undefined;

  constructor(clock: Clock, wake: () => Promise<unknown>) {
    this.#clock = clock;
    this.#wake = wake;
  }

  /** Wakes the primary at this time since 1970, unless it will be woken earlier. Each batch sets the timer again. */
  set(atMs: number): void {
    if (atMs >= this.#atMs) return;
    this.#atMs = atMs;
    this.#cancel?.();
    const delayMs = Math.min(Math.max(0, atMs - this.#clock.wallClockMs()), 60_000);
    this.#cancel = this.#clock.setTimer(() => {
      this.#atMs = Infinity;
      this.#wake().catch(() => this.set(this.#clock.wallClockMs() + RETRY_MS));
    }, delayMs);
  }

  stop(): void {
    this.#cancel?.();
    this.#atMs = Number.NEGATIVE_INFINITY;
  }
}
