import { expect, test } from "vitest";
import { AdaptiveConcurrency } from "./pace.js";

test("the concurrency limit for shard operations grows while they complete in time, and shrinks to its minimum when they are slow", () => {
  const pace = new AdaptiveConcurrency(30_000);
  const sizes = [500, 500, 10_000, 10_000, 10_000].map((durationMs) => {
    pace.learn(durationMs);
    return pace.size;
  });
  expect(sizes).toEqual([5, 6, 5, 4, 4]);
});
