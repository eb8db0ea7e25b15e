import { describe, expect, test, vi } from "vitest";
import { LOST_AFTER_MS, WakeUpTimer } from "./wake-up-timer.js";

/** A clock and timers that the test controls. */
class TestTimers {
  readonly set: { readonly atMs: number; readonly run: () => void }[] = [];
  nowMs = 1_000;

  readonly now = (): number => this.nowMs;

  readonly setTimer = (run: () => void, delayMs: number): (() => void) => {
    const timer = { atMs: this.nowMs + delayMs, run };
    this.set.push(timer);
    return () => {
      const index = this.set.indexOf(timer);
      if (index >= 0) this.set.splice(index, 1);
    };
  };

  get times(): number[] {
    return this.set.map(({ atMs }) => atMs);
  }
}

function makeWakeUp() {
  const timers = new TestTimers();
  const onWake = vi.fn();
  return { timers, onWake, wakeUp: new WakeUpTimer(timers, onWake) };
}

describe("a wake-up timer", () => {
  test("a WakeUpTimer fires once, at its most recently set deadline", () => {
    const { timers, onWake, wakeUp } = makeWakeUp();
    wakeUp.set(1_500);
    wakeUp.set(1_200.5);
    wakeUp.set(1_200.5);
    expect(timers.times).toEqual([1_201]);
    timers.set[0]?.run();
    expect(onWake).toHaveBeenCalledTimes(1);
  });

  test("a WakeUpTimer cancels its underlying timer when its deadline is cleared or cancel() is called", () => {
    const { timers, wakeUp } = makeWakeUp();
    wakeUp.set(1_500);
    wakeUp.set(undefined);
    expect(timers.times).toEqual([]);
    wakeUp.set(1_500);
    wakeUp.cancel();
    expect(timers.times).toEqual([]);
  });

  test("a WakeUpTimer does not set a fallback timer while it is overdue by less than LOST_AFTER_MS", () => {
    const { timers, wakeUp } = makeWakeUp();
    wakeUp.set(1_500);
    timers.nowMs = 1_500 + LOST_AFTER_MS - 1;
    wakeUp.set(1_500);
    wakeUp.check();
    expect(timers.times).toEqual([1_500]);
  });

  test("a WakeUpTimer sets a fallback timer when it is overdue by LOST_AFTER_MS, and still runs its callback only once", () => {
    for (const comes of [0, 1]) {
      const { timers, onWake, wakeUp } = makeWakeUp();
      wakeUp.set(1_500);
      timers.nowMs = 1_500 + LOST_AFTER_MS;
      wakeUp.set(1_500);
      wakeUp.check();
      expect(timers.times).toEqual([1_500, timers.nowMs]);
      timers.set[comes]?.run();
      expect(onWake).toHaveBeenCalledTimes(1);
      expect(timers.times).toEqual([]);
    }
  });

  test("a WakeUpTimer whose timer fails to fire sets a fallback timer through `callSurely`, and sets another if the fallback also fails to fire", () => {
    const { timers, onWake, wakeUp } = makeWakeUp();
    const surely = vi.fn((run: () => void) => timers.setTimer(run, 7));
    Object.assign(timers, { callSurely: surely });
    wakeUp.set(1_500);
    timers.nowMs = 1_500 + LOST_AFTER_MS;
    wakeUp.check();
    timers.nowMs += LOST_AFTER_MS - 1;
    wakeUp.check();
    expect(surely).toHaveBeenCalledTimes(1);
    timers.nowMs += 1;
    wakeUp.check();
    expect(surely).toHaveBeenCalledTimes(2);
    expect(timers.times).toEqual([1_500, timers.nowMs + 7]);
    timers.set[1]?.run();
    expect(onWake).toHaveBeenCalledTimes(1);
    expect(timers.times).toEqual([]);
  });

  test("a WakeUpTimer does not treat its timer as lost merely because the deadline was already in the past when it was set", () => {
    const { timers, wakeUp } = makeWakeUp();
    wakeUp.set(-10_000);
    wakeUp.check();
    expect(timers.times).toEqual([timers.nowMs]);
  });
});
