// Tests how the soak test decides that a metric has grown.

import { expect, test } from "vitest";
import { growthOf } from "./growth.js";

const grown = (values: readonly number[], slack = 0): boolean =>
  growthOf({ name: "it", slack, values }, 3).hasGrown;

test("the soak test counts a metric's increase as growth only if it exceeds 5%", () => {
  expect(grown([100, 100, 100, 105, 105, 105])).toBe(false);
  expect(grown([100, 100, 100, 106, 106, 106])).toBe(true);
});

test("the soak test does not count a single outlier among a metric's first or last samples as growth", () => {
  expect(grown([100, 100, 100, 100, 900, 100])).toBe(false);
  expect(grown([100, 1, 100, 100, 100, 100])).toBe(false);
});

test("the soak test's growth check compares only a metric's first and last samples, and ignores a spike in between", () => {
  expect(grown([100, 100, 100, 500, 500, 100, 100, 100])).toBe(false);
});

test("the soak test does not count an increase as growth if it is within the metric's absolute tolerance, even when the metric starts at zero", () => {
  expect(grown([0, 0, 0, 2, 2, 2], 2)).toBe(false);
  expect(grown([0, 0, 0, 3, 3, 3], 2)).toBe(true);
});

test("the soak test's growth check throws if there are too few samples to compare the start with the end", () => {
  expect(() => grown([1, 1, 1, 1, 1])).toThrow("too rarely");
});
