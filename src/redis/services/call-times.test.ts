import { expect, test } from "vitest";
import { CallTimes } from "./call-times.js";

test.each([
  ["a slow network", 4, 5, false],
  ["a saturated cluster on a fast network", 0.3, 3, true],
])(
  "calls in %s count as queueing only if they take twice their shortest time",
  (_, shortestMs, usualMs, expected) => {
    const times = new CallTimes();
    times.add("read", shortestMs / 2);
    times.add("write", shortestMs);
    for (let count = 0; count < 100; count += 1) times.add("write", usualMs);
    expect(times.areQueueing).toBe(expected);
  },
);
