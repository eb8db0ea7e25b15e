// The timers of a journal, each of which runs at most once at a time.

import type { Clock } from "../../base/clock.js";

type Timer = "sync" | "slow" | "page" | "retry" | "hand-over";

/** The timers of one journal. After a close, none starts. */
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

  set(timer: Timer, delayMs: number, call: () => void): void {
    this.cancel(timer);
    if (this.#isClosed) return;
    const onTime = (): void => {
      this.#cancels.delete(timer);
      call();
    };
    this.#cancels.set(timer, this.#clock.setTimer(onTime, delayMs));
  }

  /** A stall of this process uses up only one step of the delay. */
  setInSteps(timer: Timer, delayMs: number, stepMs: number, call: () => void): void {
    if (delayMs <= stepMs) this.set(timer, delayMs, call);
    else this.set(timer, stepMs, () => this.setInSteps(timer, delayMs - stepMs, stepMs, call));
  }

  /** Returns true if the timer was running. */
  cancel(timer: Timer): boolean {
    this.#cancels.get(timer)?.();
    return this.#cancels.delete(timer);
  }

  close(): void {
    this.#isClosed = true;
    for (const cancel of this.#cancels.values()) cancel();
  }
}
