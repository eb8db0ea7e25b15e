// Tests how the soak test decides that a metric has grown.

import { expect, test } from "vitest";
import { growthOf } from "./growth.js";

const grown = (values: readonly number[], slack = 0): boolean =>
  growthOf({ name: "it", slack, values }, 3).hasGrown;

test("an increase counts as growth only if it exceeds 5%", () => {
  expect(grown([100, 100, 100, 105, 105, 105])).toBe(false);
  expect(grown([100, 100, 100, 106, 106, 106])).toBe(true);
});

test("a single outlier in the first or last window does not count as growth", () => {
  expect(grown([100, 100, 100, 100, 900, 100])).toBe(false);
  expect(grown([100, 1, 100, 100, 100, 100])).toBe(false);
});

test("values between the first and the last window are ignored", () => {
  expect(grown([100, 100, 100, 500, 500, 100, 100, 100])).toBe(false);
});

test("an increase within the slack does not count as growth, even from zero", () => {
  expect(grown([0, 0, 0, 2, 2, 2], 2)).toBe(false);
  expect(grown([0, 0, 0, 3, 3, 3], 2)).toBe(true);
});

test("throws if there are too few samples to fill both windows", () => {
  expect(() => grown([1, 1, 1, 1, 1])).toThrow("too rarely");
});
