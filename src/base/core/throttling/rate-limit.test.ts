// Tests that the token bucket allows a burst and then a fixed rate, and that a token is available at the time that
// `nextAtMs` returns.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { RateLimit } from "./rate-limit.js";

function takeAll(limit: RateLimit, now: number): number {
  let taken = 0;
  while (limit.take(now)) taken += 1;
  return taken;
}

describe("a token bucket with a rate of 10 per second", () => {
  test("a token bucket with a rate of 10 per second grants one token every 100 ms after its burst is used up", () => {
    const limit = new RateLimit(10, 500);
    takeAll(limit, 500);
    expect(takeAll(limit, 599)).toBe(0);
    expect(takeAll(limit, 600)).toBe(1);
    expect(takeAll(limit, 850)).toBe(2);
    expect(takeAll(limit, 900)).toBe(1);
  });

  test("a token bucket accumulates only one burst of tokens, even after an hour of idleness", () => {
    const limit = new RateLimit(10, 500);
    takeAll(limit, 500);
    expect(takeAll(limit, 3_600_000)).toBe(10);
  });

  test("a token bucket's nextAtMs returns the time at which the next token is available", () => {
    const limit = new RateLimit(10, 500);
    expect(limit.nextAtMs(500)).toBe(500);
    takeAll(limit, 500);
    expect(limit.nextAtMs(500)).toBe(600);
    expect(limit.nextAtMs(570)).toBe(600);
    expect(limit.nextAtMs(650)).toBe(650);
  });
});

/** Generates a rate, an arbitrary start time and a sequence of waits. */
const histories = fc.record({
  perSecond: fc.oneof(fc.constantFrom(1, 3, 7, 10, 100), fc.integer({ min: 1, max: 500 })),
  startMs: fc.oneof(fc.constant(0), fc.nat(1e9), fc.double({ min: 0, max: 1e9, noNaN: true })),
  waitsMs: fc.array(
    fc.oneof(fc.constant(0), fc.nat(500), fc.double({ min: 0, max: 20, noNaN: true })),
    { maxLength: 50 },
  ),
});

test("a token bucket never grants more tokens in an interval than one burst plus the rate times the interval's length", async () => {
  await fc.assert(
    fc.property(histories, ({ perSecond, startMs, waitsMs }) => {
      const limit = new RateLimit(perSecond, startMs);
      const taken: { readonly atMs: number; readonly count: number }[] = [];
      let now = startMs;
      for (const waitMs of [0, ...waitsMs]) {
        now += waitMs;
        taken.push({ atMs: now, count: takeAll(limit, now) });
      }
      for (const [index, { atMs }] of taken.entries()) {
        let count = 0;
        for (const later of taken.slice(index)) {
          count += later.count;
          // A small tolerance for floating-point rounding.
          const allowed = perSecond + ((later.atMs - atMs) * perSecond) / 1_000 + 1e-4;
          expect(count).toBeLessThanOrEqual(allowed);
        }
      }
    }),
  );
});

test("a token bucket always has a token available at the time that nextAtMs returns", async () => {
  await fc.assert(
    fc.property(histories, ({ perSecond, startMs, waitsMs }) => {
      const limit = new RateLimit(perSecond, startMs);
      let now = startMs;
      for (const waitMs of waitsMs) {
        takeAll(limit, now);
        const nextMs = limit.nextAtMs(now);
        // The returned time must be in the future. Otherwise a caller would wake up, find no token and retry
        // immediately, in an endless loop.
        expect(nextMs).toBeGreaterThan(now);
        expect(nextMs).toBeLessThanOrEqual(now + 1 + 1_000 / perSecond);
        now = Math.max(nextMs, now + waitMs);
        expect(limit.take(now)).toBe(true);
      }
    }),
    { numRuns: 1_000 },
  );
});

test("a token bucket grants no extra tokens when timestamps go backwards", () => {
  const limit = new RateLimit(10, 0);
  takeAll(limit, 0);
  let taken = 0;
  for (let now = 0; now <= 1_000; now += 50) {
    taken += takeAll(limit, now);
    taken += takeAll(limit, now - 40);
  }
  expect(taken).toBe(10);
});
