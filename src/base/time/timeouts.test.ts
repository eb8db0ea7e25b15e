import { expect, test } from "vitest";
import { waitInSteps } from "./timeouts.js";

test("waitInSteps counts a long process stall as only one step of its timeout, and reports the stall to the step callback", () => {
  const timers = [];
  const stalls = [];
  let nowMs = 0;
  const clock = { now: () => nowMs, setTimer: (call) => timers.push(call) };
  waitInSteps(clock, 50, (steps, hasStalled) => {
    stalls.push(hasStalled);
    return steps < 3;
  });
  for (nowMs of [50, 9_000, 9_060]) timers.shift()();
  expect([stalls, timers]).toEqual([[false, true, false], []]);
});

test("waitInSteps sets no further timer if its step callback cancels the wait", () => {
  const timers = [];
  const setTimer = (onTimeout) => {
    timers.push(onTimeout);
    return () => {};
  };
  const cancel = waitInSteps({ now: () => 0, setTimer }, 50, () => {
    cancel();
    return true;
  });
  timers.shift()();
  expect(timers).toEqual([]);
});
