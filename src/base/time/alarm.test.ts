import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { renewTimers } from "../platform-timers.js";
import { setAlarm } from "./alarm.js";

const LOOK_PERIOD_MS = 60_000;
const HOUR_MS = 3_600_000;

beforeEach(() => {
  vi.useFakeTimers();
  renewTimers();
});

afterEach(() => {
  vi.useRealTimers();
  renewTimers();
});

test("an alarm fires exactly once, at the time that it was set for", () => {
  const onTime = vi.fn();
  setAlarm(Date.now() + HOUR_MS, onTime);
  vi.advanceTimersByTime(HOUR_MS - 1);
  expect(onTime).not.toHaveBeenCalled();
  vi.advanceTimersByTime(1);
  expect(onTime).toHaveBeenCalledTimes(1);
  vi.advanceTimersByTime(HOUR_MS);
  expect(onTime).toHaveBeenCalledTimes(1);
});

test("an alarm fires within a minute after the system clock jumps to its time", () => {
  const onTime = vi.fn();
  setAlarm(Date.now() + HOUR_MS, onTime);
  vi.setSystemTime(Date.now() + HOUR_MS);
  vi.advanceTimersByTime(LOOK_PERIOD_MS - 1);
  expect(onTime).not.toHaveBeenCalled();
  vi.advanceTimersByTime(1);
  expect(onTime).toHaveBeenCalledTimes(1);
});

test("a cancelled alarm does not fire", () => {
  const onTime = vi.fn();
  setAlarm(Date.now() + HOUR_MS, onTime)();
  vi.advanceTimersByTime(2 * HOUR_MS);
  expect(onTime).not.toHaveBeenCalled();
});
