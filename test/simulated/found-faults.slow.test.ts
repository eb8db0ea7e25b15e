// Regression tests from random runs that found a bug in the core, each reduced to the faults that trigger the bug.

import { expect, test } from "vitest";
import { runRandom } from "../../src/verification/random-run.js";

test.each([
  [
    "a peer that missed a member's leave learns of it even without a tombstone",
    73_000_128,
    [3, 11, 12],
  ],
  [
    "watchers whose indirect-probe results were lost are asked again",
    73_004_364,
    [0, 1, 2, 3, 4, 5, 6, 7, 8],
  ],
  [
    "a leaving peer does not count members that left and were forgotten as notified of its leave",
    73_004_607,
    [1],
  ],
  ["two peers that can reach only each other remove eighty silent members", 73_005_003, [2, 9, 12]],
  ["an unverified member is dialled again after its first dial was dropped", 216, undefined],
])("%s", async (_what, seed, faults) => {
  expect((await runRandom({ seed, faults })).violations).toEqual([]);
});
