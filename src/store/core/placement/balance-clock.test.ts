import { expect, test } from "vitest";
import { BalanceClock } from "./balance-clock.js";

test("holders that keep changing put the balance off for five minutes at most", () => {
  const clock = new BalanceClock();
  const dueAfterChangeAt = (seconds) => {
    clock.onSites([{ address: `member ${seconds}` }], 1_000 * seconds);
    return clock.dueAtMs / 1_000;
  };
  expect([0, 50, 280, 310].map(dueAfterChangeAt)).toEqual([60, 110, 300, 300]);
  clock.onBalanced();
  expect(dueAfterChangeAt(320)).toBe(380);
});
