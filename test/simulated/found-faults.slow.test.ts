// Regression tests from randomized simulations that found a bug in the membership protocol. Each is reduced to the
// injected faults that trigger the bug.

import { expect, test } from "vitest";
import { runRandom } from "../../src/verification/random-run.js";

test.each([
  [
    "a peer that missed a member's leave removes that member even if the other peers have no tombstone of it",
    73_000_128,
    [3, 11, 12],
  ],
  [
    "a peer repeats its indirect-probe requests to watchers whose results were lost",
    73_004_364,
    [0, 1, 2, 3, 4, 5, 6, 7, 8],
  ],
  [
    "a leaving peer does not count departed and forgotten members among the members that have received its leave",
    73_004_607,
    [1],
  ],
  [
    "two peers that can reach only each other remove eighty unresponsive members from their lists",
    73_005_003,
    [2, 9, 12],
  ],
  [
    "a peer dials a reported but unverified member again after its first dial of that member was dropped",
    216,
    undefined,
  ],
])("%s", async (_what, seed, faults) => {
  expect((await runRandom({ seed, faults })).violations).toEqual([]);
});
