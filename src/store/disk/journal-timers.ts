// The named timers of a journal. Each name has at most one pending timer.

import type { Clock } from "../../base/time/clock.js";
import { waitInSteps } from "../../base/time/timeouts.js";

type Timer = "sync" | "slow" | "page" | "retry" | "hand-over";

/** The timers of one journal. No timer starts after `close`. */
export class JournalTimers {
  readonly #clock: Clock;
  readonly #cancels = new Map<Timer, () => void>();
  #isClosed = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  has(timer: Timer): boolean {
    return this.#cancels.has(timer);
  }

  /**
   * Sets or replaces a timer. The delay is counted in steps of `stepMs`, so a stall of this process uses up only one
   * step.
   */
  set(timer: Timer, delayMs: number, call: () => void, stepMs = delayMs): void {
    this.cancel(timer);
    if (this.#isClosed) return;
    const shouldKeepWaiting = (steps: number): boolean => {
      if (steps * stepMs < delayMs) return true;
      this.#cancels.delete(timer);
      call();
      return false;
    };
    this.#cancels.set(timer, waitInSteps(this.#clock, stepMs, shouldKeepWaiting));
  }

  /** Cancels a timer, and returns true if it was pending. */
  cancel(timer: Timer): boolean {
    this.#cancels.get(timer)?.();
    return this.#cancels.delete(timer);
  }

  close(): void {
    this.#isClosed = true;
    for (const cancel of this.#cancels.values()) cancel();
  }
}
