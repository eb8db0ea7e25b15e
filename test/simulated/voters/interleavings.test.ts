// Tests that the voting core lets no two sides go on, in all interleavings of a few members.

import { expect, test } from "vitest";
import { testEach } from "../../support/test-sets.js";
import { explore } from "../../support/voters/explorer.js";

/** Each letter of `members` is the arbiter that one member names, and "-" is none. Those after `voters` are newcomers. */
function forkOf(members, voters, listArbiter, proposals, crashes, evidence?) {
  const arbiters = [...members].map((letter) => letter.replace("-", ""));
  return explore({ arbiters, voters, listArbiter, proposals, crashes, evidence }).fork;
}

testEach({
  quick: [
    ["---", 2, "", 2, 0],
    ["---", 3, "", 1, 1],
    ["AA", 2, "A", 3, 1],
  ],
  slow: [
    ["---", 3, "", 2, 1],
    ["---", 2, "", 3, 1],
    ["----", 3, "", 2, 0],
    ["----", 4, "", 2, 0],
    ["----", 4, "", 1, 2],
    ["AAA", 2, "A", 2, 1],
    ["AAA", 3, "A", 2, 1],
    ["AAAA", 4, "A", 2, 0],
    // A rolling deploy adds, removes or changes the arbiter.
    ["AAA", 3, "", 2, 1],
    ["A--", 2, "A", 2, 1],
    ["ABB", 2, "A", 2, 1],
  ],
})(
  "no two sides go on among the members %j, with %i voters, the arbiter %j, %i proposals and %i crashes",
  (...bounds) => expect(forkOf(...bounds)).toBeUndefined(),
);

test.each(["any witness", "a closed port"])(
  "two sides would go on if %s proved a crash",
  (evidence) => expect(forkOf("---", 3, "", 2, 1, evidence)?.at(-1)).toContain("go on"),
);
