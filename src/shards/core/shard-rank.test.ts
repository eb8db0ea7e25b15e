import { expect, test } from "vitest";
import { type Copy, compareCopies } from "./shard-rank.js";

function copy(atMs: number, { isMajority = false, isStalled = false, state = "open" } = {}): Copy {
  return { claim: { state, id: 1, origin: { atMs, isMajority } }, holder: { isStalled } };
}

test.each([
  [
    "an older copy whose holder has not stalled wins over a newer copy that was not created on the larger side of a split",
    copy(1),
    copy(2),
  ],
  [
    "a newer copy wins over an older copy whose holder has stalled",
    copy(2),
    copy(1, { isStalled: true }),
  ],
  [
    "a newer copy that was created on the larger side of a split wins over an older copy",
    copy(2, { isMajority: true }),
    copy(1, { isMajority: true }),
  ],
  [
    "the copy from the larger side of a split wins if both are equally old",
    copy(1, { isMajority: true }),
    copy(1),
  ],
  ["an open copy wins over a copy that failed to open", copy(2), copy(1, { state: "failed" })],
])("in a conflict between two copies of a shard, %s", (_, winner, loser) => {
  expect([compareCopies(winner, loser), compareCopies(loser, winner)]).toEqual([1, -1]);
});

test("two copies of a shard that were created at the same time and under the same conditions tie in a conflict", () => {
  expect(compareCopies(copy(1), copy(1))).toBe(0);
});
