// Random runs that found a bug in the core, reduced to the faults that matter.

import { expect, test } from "vitest";
import { runRandom } from "../../src/verification/random-run.js";

test.each([
  ["a peer that missed a leave hears of it without a tombstone", 73_000_128, [3, 11, 12]],
  ["watchers whose answers were lost are asked again", 73_004_364, [0, 1, 2, 3, 4, 5, 6, 7, 8]],
  ["a leaver does not count forgotten leavers as notified", 73_004_607, [1]],
  ["two peers that answer each other remove eighty silent members", 73_005_003, [2, 9, 12]],
  ["a candidate whose dial was dropped is dialled again", 216, undefined],
])("%s", async (_what, seed, faults) => {
  expect((await runRandom({ seed, faults })).violations).toEqual([]);
});
