// Tests that the suspicion timeout falls from its maximum, with no confirmations, to its minimum, when half of the
// other watchers confirm.

import { expect, test } from "vitest";
import { nativeTiming } from "../../../base/core/timing/native-timing.js";
import { DEFAULT_TIMING } from "../../../base/core/timing/shared-timing.js";
import { confirmationsNeeded, suspicionMs } from "./suspicion-timeout.js";

const TIMING = nativeTiming({ ...DEFAULT_TIMING, pingPeriodMs: 1_000 }, 500);
const { minSuspicionMs, maxSuspicionMs } = TIMING;

test.each([
  [0, 1],
  [1, 1],
  [2, 1],
  [3, 2],
  [7, 4],
  [8, 4],
])(
  "suspecting a member that %i other peers also watch takes %i confirmations to reach the minimum suspicion timeout",
  (watchers, needed) => {
    expect(confirmationsNeeded(watchers)).toBe(needed);
  },
);

test("the suspicion timeout is at its maximum when no watcher confirms the suspicion, and at its minimum when enough watchers do", () => {
  expect([minSuspicionMs, maxSuspicionMs]).toEqual([1_000, 8_000]);
  for (const needed of [1, 2, 4, 100]) {
    expect(suspicionMs(0, needed, TIMING)).toBe(maxSuspicionMs);
    expect(suspicionMs(needed, needed, TIMING)).toBe(minSuspicionMs);
    expect(suspicionMs(needed + 1, needed, TIMING)).toBe(minSuspicionMs);
    expect(suspicionMs(10 * needed, needed, TIMING)).toBe(minSuspicionMs);
  }
});

test("each confirmation of a suspicion shortens its timeout, by less than the previous confirmation did", () => {
  const times = [0, 1, 2, 3, 4].map((confirmations) => suspicionMs(confirmations, 4, TIMING));
  const steps = times.slice(1).map((time, index) => (times[index] ?? 0) - time);
  expect(steps.every((step) => step > 0)).toBe(true);
  expect(steps).toEqual(steps.toSorted((a, b) => b - a));
  // Lifeguard's formula: one of four confirmations moves the timeout log(1 + 1) / log(4 + 1) of the way from the
  // maximum to the minimum.
  expect(times[1]).toBeCloseTo(8_000 - 7_000 * (Math.log(2) / Math.log(5)));
});
