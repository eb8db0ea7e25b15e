import { afterEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { callSurely, nextTurn, pause, renewTimers, setTimeout } from "./platform-timers.js";

const real = globalThis.setTimeout;

afterEach(() => {
  vi.useRealTimers();
  renewTimers();
});

/**
 * Makes the platform-timers module capture fake timers, and then restores the real global timers. The captured timers
 * then never fire.
 */
function takeDoubles(): void {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "setImmediate"] });
  renewTimers();
  vi.useRealTimers();
}

describe("the captured timers", () => {
  test("the timer functions that the platform-timers module saved at load keep working while a test fakes the global timers", async () => {
    vi.useFakeTimers();
    await new Promise((resolve) => setTimeout(resolve, 1));
    await nextTurn();
    await pause(1);
  });

  test("renewTimers replaces the timers captured at module load with the current global timers", () => {
    expect(setTimeout).toBe(real);
    vi.useFakeTimers();
    renewTimers();
    expect(setTimeout).toBe(globalThis.setTimeout);
    expect(setTimeout).not.toBe(real);
  });
});

test("pause() waits until its signal aborts if the duration exceeds the maximum timer delay", async () => {
  const onEnded = vi.fn();
  const stopper = new AbortController();
  const ended = pause(Number.POSITIVE_INFINITY, stopper.signal).then(onEnded);
  await pause(5);
  expect(onEnded).not.toHaveBeenCalled();
  stopper.abort();
  await ended;
});

describe("a callback given to callSurely", () => {
  test("callSurely runs its callback once, using the timers captured at module load, while the global timers are faked", async () => {
    const onTime = vi.fn();
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    callSurely(onTime);
    await pause(5);
    expect(onTime).toHaveBeenCalledTimes(1);
    vi.runAllTimers();
    expect(onTime).toHaveBeenCalledTimes(1);
    expect(setTimeout).toBe(real);
  });

  test("callSurely falls back to the global timers and still runs its callback if the module's saved timer functions never fire", async () => {
    takeDoubles();
    expect(setTimeout).not.toBe(real);
    await new Promise<void>(callSurely);
    expect(setTimeout).toBe(real);
  });

  test("callSurely does not run its callback after it is cancelled", async () => {
    const onTime = vi.fn();
    callSurely(onTime)();
    await pause(5);
    expect(onTime).not.toHaveBeenCalled();
  });
});

test("nextTurn resolves even if the module's saved timer functions are fake timers that never fire", async () => {
  takeDoubles();
  await nextTurn();
});

describe("a pause", () => {
  test("pause() resolves when its signal aborts, or if the signal is already aborted", async () => {
    const ender = new AbortController();
    const pausing = pause(3_600_000, ender.signal);
    ender.abort();
    await pausing;
    await pause(3_600_000, ender.signal);
  });

  test("pause() clears its timer when its signal aborts", async () => {
    const clear = vi.spyOn(globalThis, "clearTimeout");
    onTestFinished(() => void clear.mockRestore());
    renewTimers();
    const ender = new AbortController();
    const pausing = pause(3_600_000, ender.signal);
    ender.abort();
    await pausing;
    expect(clear).toHaveBeenCalledTimes(1);
  });
});
