import { expect, test } from "vitest";
import { EventLoopWatch } from "./event-loop-watch.js";

test("a measurement for the doctor finds the longest block, and then stops sampling", async () => {
  let now = 0;
  const timers = new Set();
  const setTimer = (call, delayMs) => {
    const timer = { call, atMs: now + delayMs };
    timers.add(timer);
    return () => timers.delete(timer);
  };
  const advance = (byMs) => {
    now += byMs;
    for (const timer of [...timers]) if (timer.atMs <= now && timers.delete(timer)) timer.call();
  };
  const watch = new EventLoopWatch({ now: () => now, setTimer }, { warn() {} }, "a:1");
  const longest = watch.longestBlockMs(3_000, new AbortController().signal);
  for (const stepMs of [50, 350, 50, 750, ...Array(36).fill(50)]) advance(stepMs);
  expect(await longest).toBe(700);
  expect(timers.size).toBe(0);
});
