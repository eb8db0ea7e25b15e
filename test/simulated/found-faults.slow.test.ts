// Regression tests from randomized simulations that found a bug in the membership protocol. Each is reduced to the
// injected faults that trigger the bug.

import { expect, test } from "vitest";
import { runRandom } from "../verification/random-run.js";

test.each([
  [
    "a peer removes a member whose leave it missed, even if no other peer has a tombstone for that member",
    73_000_128,
    [3, 11, 12],
  ],
  [
    "a peer asks a watcher again to probe a member if the result of that indirect probe is lost",
    73_004_364,
    [0, 1, 2, 3, 4, 5, 6, 7, 8],
  ],
  [
    "a leaving peer does not count departed or forgotten members as having received its leave announcement",
    73_004_607,
    [1],
  ],
  [
    "two peers that can reach only each other remove eighty unresponsive members from their lists",
    73_005_003,
    [2, 9, 12],
  ],
  [
    "a peer redials an unverified member if the first connection attempt was dropped",
    216,
    undefined,
  ],
])("%s", async (_what, seed, faults) => {
  expect((await runRandom({ seed, faults })).violations).toEqual([]);
});
