import { expect, test } from "vitest";
import { allowanceOf, HitTally, REFUSAL_MS } from "./hit-tally.js";

const RULE = { limit: 100, windowMs: 10_000, allowance: 5, isBlocking: false };

/** Returns a rate limiter's local hit counter, just after the store has replied with the count `current`. */
function answered(current: number, tally = new HitTally()) {
  tally.startCall(0);
  tally.onAnswer({ current, ttl: RULE.windowMs }, 0);
  return tally;
}

test.each([59, -100, Infinity, Number.NaN])(
  "a rate limiter on three members must call the store for every hit if its limit is too small or not finite (%d)",
  (limit) => {
    expect(allowanceOf(limit, 0.05, 3)).toBe(0);
  },
);

test("a rate limiter counts hits locally up to the limit, but calls the store for the first hit over the limit", () => {
  const tally = answered(99);
  expect(tally.count(RULE, 1)).toEqual({ current: 100, ttl: 9_999 });
  expect(tally.count(RULE, 1)).toBeUndefined();
});

test("a rate limiter briefly rejects hits without calling the store once the limit is reached, unless a block duration is configured", () => {
  const tally = answered(100);
  expect(tally.count({ ...RULE, isBlocking: true }, 0)).toBeUndefined();
  expect(tally.count(RULE, REFUSAL_MS - 1).current).toBe(101);
  expect(tally.count(RULE, REFUSAL_MS)).toBeUndefined();
});

test("a failed store call does not extend the period in which a rate limiter rejects hits locally", () => {
  const tally = answered(100);
  tally.startCall(REFUSAL_MS);
  tally.onFailure(REFUSAL_MS);
  expect(tally.count(RULE, REFUSAL_MS)).toBeUndefined();
});

test.each([
  ["admitted", 50],
  ["refused", 100],
])(
  "a rate limiter needs no store call to refund a hit that it %s locally, but needs the store for a second refund",
  (_, stored) => {
    const tally = answered(stored);
    tally.count(RULE, 0);
    expect(tally.refund(0)).toBe(true);
    expect(tally.estimate(0).current).toBe(stored);
    expect(tally.refund(0)).toBe(false);
    expect(tally.estimate(0).current).toBe(stored - 1);
    expect(tally.startCall(0)).toBe(0);
  },
);

test("a rate limiter does not send locally rejected hits to the store, and forgets those hits when the store's counter is reset", () => {
  const tally = answered(100);
  tally.count(RULE, 0);
  expect(tally.startCall(0)).toBe(0);
  expect(answered(100, tally).estimate(0).current).toBe(101);
  expect(answered(1, tally).estimate(0).current).toBe(1);
});
