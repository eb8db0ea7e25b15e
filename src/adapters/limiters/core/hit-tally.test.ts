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
  "with a rate limit of %d and three members, a member may admit no hits without calling the store",
  (limit) => {
    expect(allowanceOf(limit, 0.05, 3)).toBe(0);
  },
);

test("a rate limiter with a tolerance sends the first hit over the limit to the store instead of rejecting it locally", () => {
  const tally = answered(99);
  expect(tally.count(RULE, 1)).toEqual({ current: 100, ttl: 9_999 });
  expect(tally.count(RULE, 1)).toBeUndefined();
});

test("a rate limiter rejects a hit locally if the store recently reported that the limit is reached, unless the rejection would block the client", () => {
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
  "a rate limiter refunds a locally %s hit without calling the store, and leaves a second refund to the store",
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

test("a rate limiter does not send locally rejected hits to the store, but includes them in its local count until the store's counter is reset", () => {
  const tally = answered(100);
  tally.count(RULE, 0);
  expect(tally.startCall(0)).toBe(0);
  expect(answered(100, tally).estimate(0).current).toBe(101);
  expect(answered(1, tally).estimate(0).current).toBe(1);
});
