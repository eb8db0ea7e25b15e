import { afterEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { callSurely, nextTurn, pause, renewTimers, setTimeout } from "./platform-timers.js";

const real = globalThis.setTimeout;

afterEach(() => {
  vi.useRealTimers();
  renewTimers();
});

/** Captures fake timers, then restores the real global ones. */
function takeDoubles(): void {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "setImmediate"] });
  renewTimers();
  vi.useRealTimers();
}

describe("the captured timers", () => {
  test("stay real while the global ones are faked", async () => {
    vi.useFakeTimers();
    await new Promise((resolve) => setTimeout(resolve, 1));
    await nextTurn();
    await pause(1);
  });

  test("are replaced with the current global timers by renewTimers", () => {
    expect(setTimeout).toBe(real);
    vi.useFakeTimers();
    renewTimers();
    expect(setTimeout).toBe(globalThis.setTimeout);
    expect(setTimeout).not.toBe(real);
  });
});

test("a pause longer than the maximum timer delay does not resolve at once, and resolves when its signal aborts", async () => {
  const onEnded = vi.fn();
  const stopper = new AbortController();
  const ended = pause(Number.POSITIVE_INFINITY, stopper.signal).then(onEnded);
  await pause(5);
  expect(onEnded).not.toHaveBeenCalled();
  stopper.abort();
  await ended;
});

describe("a callback given to callSurely", () => {
  test("is called once by the captured timers if they work", async () => {
    const onTime = vi.fn();
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    callSurely(onTime);
    await pause(5);
    expect(onTime).toHaveBeenCalledTimes(1);
    vi.runAllTimers();
    expect(onTime).toHaveBeenCalledTimes(1);
    expect(setTimeout).toBe(real);
  });

  test("is called by the global timers if the captured timers do not fire, and the global timers are then captured", async () => {
    takeDoubles();
    expect(setTimeout).not.toBe(real);
    await new Promise<void>(callSurely);
    expect(setTimeout).toBe(real);
  });

  test("is not called after it is cancelled", async () => {
    const onTime = vi.fn();
    callSurely(onTime)();
    await pause(5);
    expect(onTime).not.toHaveBeenCalled();
  });
});

test("nextTurn resolves even if the captured timers do not fire", async () => {
  takeDoubles();
  await nextTurn();
});

describe("a pause", () => {
  test("resolves when its signal aborts, or if the signal is already aborted", async () => {
    const ender = new AbortController();
    const pausing = pause(3_600_000, ender.signal);
    ender.abort();
    await pausing;
    await pause(3_600_000, ender.signal);
  });

  test("clears its timer when aborted, so that it does not keep the process alive", async () => {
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
