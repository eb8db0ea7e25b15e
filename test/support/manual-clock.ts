// A clock that a test advances by hand. Pending promise callbacks run between one timer and the next.

import { setImmediate } from "node:timers/promises";
import type { Clock } from "../../src/base/time/clock.js";
import { Schedule } from "../../src/simulator/world/schedule.js";

const MAX_STEPS = 200;

export class ManualClock implements Clock {
  nowMs = 0;
  wallOffsetMs = 1e12;
  readonly #schedule = new Schedule();

  get hasTimers(): boolean {
    return this.#schedule.nextAtMs() !== undefined;
  }

  now(): number {
    return this.nowMs;
  }

  wallClockMs(): number {
    return this.nowMs + this.wallOffsetMs;
  }

  setTimer(onTimeout: () => void, delayMs: number): () => void {
    const timer = this.#schedule.add(this.nowMs + delayMs, onTimeout);
    return () => this.#schedule.cancel(timer);
  }

  /** Fires the next timer that is due by `untilMs`. Returns false if there is none. */
  async step(untilMs = this.nowMs): Promise<boolean> {
    await setImmediate();
    const timer = this.#schedule.take(untilMs);
    if (timer === undefined) return false;
    this.nowMs = Math.max(this.nowMs, timer.atMs);
    timer.run?.();
    return true;
  }

  async advance(ms: number): Promise<void> {
    const endMs = this.nowMs + ms;
    for (let steps = 0; await this.step(endMs); steps += 1)
      if (steps > MAX_STEPS) throw new Error("the timers do not come to rest");
    this.nowMs = Math.max(this.nowMs, endMs);
  }
}
