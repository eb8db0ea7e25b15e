import { expect, test } from "vitest";
import { allowanceOf, HitTally, REFUSAL_MS } from "./hit-tally.js";

const RULE = { limit: 100, windowMs: 10_000, allowance: 5, isBlocking: false };

/** Returns a tally that has just received the count `current` from the store. */
function answered(current: number, tally = new HitTally()) {
  tally.startCall(0);
  tally.onAnswer({ current, ttl: RULE.windowMs }, 0);
  return tally;
}

test.each([59, -100, Infinity, Number.NaN])(
  "gives each of three members no local allowance for a limit of %d",
  (limit) => {
    expect(allowanceOf(limit, 0.05, 3)).toBe(0);
  },
);

test("leaves the first hit over the limit to the store instead of rejecting it locally", () => {
  const tally = answered(99);
  expect(tally.count(RULE, 1)).toEqual({ current: 100, ttl: 9_999 });
  expect(tally.count(RULE, 1)).toBeUndefined();
});

test("rejects a hit locally after a recent over-limit count from the store, unless the rejection would start a block", () => {
  const tally = answered(100);
  expect(tally.count({ ...RULE, isBlocking: true }, 0)).toBeUndefined();
  expect(tally.count(RULE, REFUSAL_MS - 1).current).toBe(101);
  expect(tally.count(RULE, REFUSAL_MS)).toBeUndefined();
});

test("a failed store call does not extend the period in which hits are rejected locally", () => {
  const tally = answered(100);
  tally.startCall(REFUSAL_MS);
  tally.onFailure(REFUSAL_MS);
  expect(tally.count(RULE, REFUSAL_MS)).toBeUndefined();
});

test.each([
  ["an admitted", 50],
  ["a refused", 100],
])("refunds %s local hit locally, and leaves a further refund to the store", (_, stored) => {
  const tally = answered(stored);
  tally.count(RULE, 0);
  expect(tally.refund(0)).toBe(true);
  expect(tally.estimate(0).current).toBe(stored);
  expect(tally.refund(0)).toBe(false);
  expect(tally.estimate(0).current).toBe(stored - 1);
  expect(tally.startCall(0)).toBe(0);
});

test("never sends rejected hits to the store, but counts them locally until the counter is reset", () => {
  const tally = answered(100);
  tally.count(RULE, 0);
  expect(tally.startCall(0)).toBe(0);
  expect(answered(100, tally).estimate(0).current).toBe(101);
  expect(answered(1, tally).estimate(0).current).toBe(1);
});
