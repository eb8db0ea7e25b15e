import { expect, test } from "vitest";
import { type Copy, compareCopies } from "./shard-rank.js";

function copy(atMs: number, { isMajority = false, isStalled = false, state = "open" } = {}): Copy {
  return { claim: { state, id: 1, origin: { atMs, isMajority } }, holder: { isStalled } };
}

test.each([
  ["an older copy over one that began alone", copy(1), copy(2)],
  ["a newer copy over a stalled holder", copy(2), copy(1, { isStalled: true })],
  ["a newer copy of the larger side", copy(2, { isMajority: true }), copy(1, { isMajority: true })],
  ["the larger side at equal age", copy(1, { isMajority: true }), copy(1)],
  ["an open copy over one that failed to open", copy(2), copy(1, { state: "failed" })],
])("in a conflict, both holders prefer %s", (_, winner, loser) => {
  expect([compareCopies(winner, loser), compareCopies(loser, winner)]).toEqual([1, -1]);
});

test("two copies of equal rank compare as a tie", () => {
  expect(compareCopies(copy(1), copy(1))).toBe(0);
});
