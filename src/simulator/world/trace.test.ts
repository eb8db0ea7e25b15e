// Tests that the trace hash distinguishes different runs, and is the same on every machine.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { Trace } from "./trace.js";

type Step = readonly [atMs: number, kind: number, subject: number, amount: number];

function hashOf(steps: readonly Step[]): string {
  const trace = new Trace();
  for (const step of steps) trace.add(...step);
  return trace.hash;
}

const step = fc.tuple(
  fc.nat(10_000_000).map((micros) => micros / 1_000),
  fc.integer({ min: 1, max: 9 }),
  fc.nat(9_999),
  fc.nat(1_000_000),
);

describe("a trace", () => {
  test("a simulation trace has the recorded golden hash for a fixed list of steps", () => {
    expect(hashOf([])).toBe("2545f491811c9dc5");
    expect(hashOf([[0.25, 1, 0, 120]])).toBe("c73f6a229599918a");
    const day = 24 * 60 * 60 * 1_000;
    expect(
      hashOf([
        [0.25, 1, 0, 120],
        [1.5, 2, 1, 134],
        [day, 9, 4_999, 3],
      ]),
    ).toBe("cddeff8baebae663");
  });

  test("a simulation trace's hash distinguishes times that differ by one microsecond, even after a week", () => {
    const week = 7 * 24 * 60 * 60 * 1_000;
    expect(hashOf([[week, 1, 0, 0]])).not.toBe(hashOf([[week + 0.001, 1, 0, 0]]));
    // Two times that are 2^32 microseconds apart have the same lower 32 bits.
    expect(hashOf([[1, 1, 0, 0]])).not.toBe(hashOf([[1 + 2 ** 32 / 1_000, 1, 0, 0]]));
  });

  test("the hash of a simulation trace changes if a single number in one recorded step changes", async () => {
    await fc.assert(
      fc.property(
        fc.array(step, { minLength: 1, maxLength: 20 }),
        fc.nat(),
        fc.nat(3),
        (steps, place, part) => {
          const changed = steps.map((numbers): [number, number, number, number] => [...numbers]);
          const one = changed[place % changed.length];
          if (one === undefined) return;
          one[part] = (one[part] ?? 0) + 1;
          expect(hashOf(changed)).not.toBe(hashOf(steps));
        },
      ),
    );
  });

  test("a simulation trace's hash distinguishes runs that differ in the order of two steps", async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 10 }), step, step, (before, a, b) => {
        fc.pre(JSON.stringify(a) !== JSON.stringify(b));
        expect(hashOf([...before, a, b])).not.toBe(hashOf([...before, b, a]));
      }),
    );
  });
});
