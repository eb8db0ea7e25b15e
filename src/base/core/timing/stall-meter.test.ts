import { expect, test } from "vitest";
import { StallMeter } from "./stall-meter.js";

test("a stall counts from its threshold on, and only once", () => {
  const stalls = new StallMeter(200);
  expect(stalls.measure(1_000, 1_199)).toBe(0);
  expect(stalls.measure(1_000, 1_500)).toBe(500);
  expect(stalls.measure(1_000, 1_510)).toBe(0);
  expect(stalls.measure(1_000, 1_800)).toBe(300);
  expect(stalls.measure(Infinity, 9_000)).toBe(0);
  expect(stalls.endedAtMs).toBe(1_800);
});
