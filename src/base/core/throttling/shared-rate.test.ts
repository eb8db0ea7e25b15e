// Tests a rate limit that several callers share. No caller is throttled until half of the budget is used, and each
// caller is then limited to its own share.

import { expect, test } from "vitest";
import { MAX_CALLERS, SharedRate } from "./shared-rate.js";

const NOW = 5_000;

function taken(rate: SharedRate, caller: string, now: number): number {
  let count = 0;
  while (count < 10_000 && rate.take(caller, 1, now)) count += 1;
  return count;
}

test("a single caller can use half of a shared rate limit's budget in one burst, and is then throttled", () => {
  const rate = new SharedRate(1_000, NOW);
  expect(taken(rate, "greedy", NOW)).toBeGreaterThanOrEqual(500);
  const later = taken(rate, "greedy", NOW + 1_000) + taken(rate, "greedy", NOW + 2_000);
  expect(later).toBeLessThanOrEqual(1_100);
  expect(rate.used(NOW + 2_000)).toBeGreaterThan(0);
});

test("a shared rate limit leaves a quarter of its budget for a second caller, even while the first caller floods it", () => {
  const rate = new SharedRate(1_000, NOW);
  for (let ms = 0; ms < 5_000; ms += 10) taken(rate, "greedy", NOW + ms);
  expect(taken(rate, "modest", NOW + 5_000)).toBeGreaterThanOrEqual(250);
});

test("usage beyond a shared rate limit's budget becomes a debt, which blocks callers until it is paid off", () => {
  const rate = new SharedRate(1_000, NOW);
  expect(rate.take("greedy", 2_000, NOW)).toBe(true);
  expect(rate.isOpenTo("greedy", NOW + 900)).toBe(false);
  expect(rate.isOpenTo("modest", NOW + 900)).toBe(false);
  expect(rate.isOpenTo("modest", NOW + 1_100)).toBe(true);
  expect(rate.isOpenTo("greedy", NOW + 1_100)).toBe(false);
});

test("a shared rate limit forgets the oldest caller's usage when it tracks more than MAX_CALLERS callers", () => {
  const rate = new SharedRate(MAX_CALLERS * 8, NOW);
  rate.take("first", MAX_CALLERS * 6, NOW);
  expect(rate.isOpenTo("first", NOW)).toBe(false);
  for (let index = 1; index < MAX_CALLERS; index += 1) rate.take(`${index}`, 1, NOW);
  expect(rate.isOpenTo("first", NOW)).toBe(false);
  rate.take("one more", 1, NOW);
  expect(rate.isOpenTo("first", NOW)).toBe(true);
});
