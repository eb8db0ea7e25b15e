// Tests the bucket counts, the snapshots and the merging of duration histograms.

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { Histogram, mergeHistograms } from "./histogram.js";

test("a histogram counts a duration in the first bucket whose upper bound it does not exceed", () => {
  const histogram = new Histogram([1, 10]);
  for (const durationMs of [0, 1, 1.1, 10, 10.1, 1_000]) histogram.add(durationMs);
  expect(histogram.figures).toEqual({
    boundsMs: [1, 10],
    counts: [2, 2, 2],
    sumMs: 1_022.2,
    count: 6,
  });
});

test("a snapshot of a histogram does not change when more durations are added", () => {
  const histogram = new Histogram();
  const before = histogram.figures;
  histogram.add(3);
  expect(before.count).toBe(0);
  expect(before.counts.every((count) => count === 0)).toBe(true);
});

test("merging two histograms gives the same result as recording all their durations in one histogram", async () => {
  const durations = fc.array(fc.integer({ min: 0, max: 20_000 }));
  await fc.assert(
    fc.property(durations, durations, (some, others) => {
      const [one, other, all] = [new Histogram(), new Histogram(), new Histogram()];
      for (const duration of some) one.add(duration);
      for (const duration of others) other.add(duration);
      for (const duration of [...some, ...others]) all.add(duration);
      expect(mergeHistograms(one.figures, other.figures)).toEqual(all.figures);
    }),
  );
});
