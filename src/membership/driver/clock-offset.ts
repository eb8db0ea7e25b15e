// Converts times on the monotonic clock to wall-clock times.

import type { Environment } from "../../transport/host/environment.js";

/** A difference that reading two clocks one after the other can make. */
const JITTER_MS = 100;

/** Two clocks that drift apart by this are told of. */
const STEP_MS = 1_000;

/** Tells when the wall clock was set, or went on while the other stood still as the machine slept. */
export class ClockSteps {
  readonly #environment: Environment;
  #offsetMs: number;

  constructor(environment: Environment) {
    this.#environment = environment;
    this.#offsetMs = this.#measured();
  }

  /** By how much the wall clock has gone ahead of the other since this last told; undefined for hardly. */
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

/** Tells how far the two clocks of an environment lie apart. */
export class ClockOffset {
  readonly #environment: Environment;
  #offsetMs: number;

  constructor(environment: Environment) {
    this.#environment = environment;
    this.#offsetMs = this.#measured();
  }

  /**
   * What makes milliseconds since 1970 of a time on the clock that never jumps. The same at each
   * call, so that what did not change reads the same, until the wall clock was set.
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
