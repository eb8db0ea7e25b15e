// Converts times on the monotonic clock to wall-clock times.

import type { Environment } from "../../transport/host/environment.js";

/**
 * The error in the measured offset that can result from reading the wall clock and the monotonic clock one after the
 * other.
 */
const JITTER_MS = 100;

/**
 * A change of at least this much in the offset between the wall clock and the monotonic clock is reported as a clock
 * jump.
 */
const STEP_MS = 1_000;

/**
 * Detects that the wall clock was set, or that it advanced while the monotonic clock was paused because the machine
 * slept.
 */
export class ClockSteps {
  readonly #environment: Environment;
  #offsetMs: number;

  constructor(environment: Environment) {
    this.#environment = environment;
    this.#offsetMs = this.#measured();
  }

  /**
   * How far the wall clock has jumped relative to the monotonic clock since the last reported step. Undefined if that
   * is less than `STEP_MS`.
   */
  take(): number | undefined {
    const stepMs = this.#measured() - this.#offsetMs;
    if (Math.abs(stepMs) < STEP_MS) return undefined;
    this.#offsetMs += stepMs;
    return stepMs;
  }

  #measured(): number {
    return this.#environment.wallClockMs() - this.#environment.now();
  }
}

/** Tracks the offset between an environment's wall clock and its monotonic clock. */
export class ClockOffset {
  readonly #environment: Environment;
  #offsetMs: number;

  constructor(environment: Environment) {
    this.#environment = environment;
    this.#offsetMs = this.#measured();
  }

  /**
   * The offset to add to a monotonic time to get milliseconds since 1970. It stays constant until the wall clock is set
   * or drifts by more than `JITTER_MS`, so that the same monotonic time keeps converting to the same result.
   */
  get offsetMs(): number {
    const measuredMs = this.#measured();
    if (Math.abs(measuredMs - this.#offsetMs) > JITTER_MS) this.#offsetMs = measuredMs;
    return this.#offsetMs;
  }

  #measured(): number {
    return Math.round(this.#environment.wallClockMs() - this.#environment.now());
  }
}
