// The single timer that wakes a protocol at its next deadline. If the timer never fires, as can happen after a test
// used fake timers, the protocol's next event detects this and sets a fallback timer.

import type { Clock } from "./clock.js";

/** A timer is considered lost if it is overdue by this much while the process is handling other events. */
export const LOST_AFTER_MS = 1_000;

/** The clock functions that a `WakeUpTimer` needs. */
export type WakeUpEnvironment = Pick<Clock, "now" | "setTimer" | "callSurely">;

/** A timer with a single deadline, which can be changed. */
export class WakeUpTimer {
  readonly #environment: WakeUpEnvironment;
  readonly #onWake: () => void;
  #atMs: number | undefined;
  /** The time from which the pending timer is considered lost. */
  #lostAtMs = Number.POSITIVE_INFINITY;
  #cancel: () => void = NOTHING;
  #cancelBackup: () => void = NOTHING;

  constructor(environment: WakeUpEnvironment, onWake: () => void) {
    this.#environment = environment;
    this.#onWake = onWake;
  }

  /** Sets the deadline on the environment's clock, replacing any earlier deadline. Undefined cancels the timer. */
  set(atMs: number | undefined): void {
    if (atMs === this.#atMs) return this.check();
    this.cancel();
    if (atMs === undefined) return;
    const now = this.#environment.now();
    const delayMs = Math.max(0, Math.ceil(atMs - now));
    this.#atMs = atMs;
    this.#lostAtMs = now + delayMs + LOST_AFTER_MS;
    this.#cancel = this.#environment.setTimer(() => this.#wake(), delayMs);
  }

  /**
   * Sets a fallback timer if the pending timer is long overdue and may never fire. Call it whenever the protocol
   * handles an event. If the original timer was only late, it still fires first and cancels the fallback.
   */
  check(): void {
    const now = this.#environment.now();
    if (now < this.#lostAtMs) return;
    this.#lostAtMs = now + LOST_AFTER_MS;
    this.#cancelBackup();
    const wake = (): void => this.#wake();
    const { callSurely } = this.#environment;
    this.#cancelBackup = callSurely?.(wake) ?? this.#environment.setTimer(wake, 0);
  }

  cancel(): void {
    this.#cancel();
    this.#cancelBackup();
    this.#cancel = NOTHING;
    this.#cancelBackup = NOTHING;
    this.#atMs = undefined;
    this.#lostAtMs = Number.POSITIVE_INFINITY;
  }

  #wake(): void {
    this.cancel();
    this.#onWake();
  }
}

function NOTHING(): void {}
