import { expect, test } from "vitest";
import { forkRandom } from "../../../simulator/world/random.js";
import { covers, follows, nextEpoch } from "./epochs.js";

const random = forkRandom(1, "epochs");
const FIRST = 2 ** 40;
const holder = (holderEpoch) => ({ holderEpoch, state: "current" });
const backup = (holderEpoch) => ({ holderEpoch, round: 7, state: "current" });

function epochAfter(copies) {
  const directory = { copiesOf: () => Object.entries(copies), excluded: new Set(["blocked"]) };
  return nextEpoch({ mesh: { random }, directory }, 0);
}

test("after a hand-over, the new holder's epoch number is ordered after the previous holder's", () => {
  const next = epochAfter({ giver: holder(FIRST) });
  expect([follows(next, FIRST), follows(FIRST, next), follows(next, next)]).toEqual([
    true,
    false,
    false,
  ]);
});

test("a shard's holder epoch is still ordered after the epoch of a blocked member's copy, even after a hundred failovers", () => {
  let epoch = FIRST;
  for (let crash = 0; crash < 100; crash += 1) {
    const next = epochAfter({ blocked: backup(FIRST), own: backup(epoch) });
    expect([follows(next, epoch), follows(next, FIRST)]).toEqual([true, true]);
    epoch = next;
  }
});

test("a shard's holder epochs on the two sides of a split are unordered, even after one side has moved the shard ten times", () => {
  const takenOver = epochAfter({ own: backup(FIRST) });
  let returning = FIRST;
  for (let move = 0; move < 10; move += 1) returning = epochAfter({ giver: holder(returning) });
  expect([follows(returning, takenOver), follows(takenOver, returning)]).toEqual([false, false]);
});

test("a new holder's epoch is ordered neither before nor after a much higher epoch, such as one from a disk or an older version", () => {
  const next = epochAfter({ giver: holder(FIRST), other: backup(2 ** 47) });
  expect([follows(2 ** 47, next), follows(next, 2 ** 47)]).toEqual([false, false]);
});

test("a new holder's epoch is ordered after that of a blocked member's copy, even if the previous holder's epoch is unrelated", () => {
  const next = epochAfter({ giver: holder(2 ** 47), blocked: backup(FIRST) });
  expect(follows(next, FIRST)).toBe(true);
});

test("two members that compete to take over from the same holder get different epoch numbers", () => {
  expect(epochAfter({ giver: holder(FIRST) })).not.toBe(epochAfter({ giver: holder(FIRST) }));
});

const adoptedIn = (round) => ({ ...backup(FIRST), round });

test.each([
  [
    "a backup counts as having all acknowledged writes of another backup that the same holder attached earlier",
    adoptedIn(8),
    adoptedIn(7),
    true,
  ],
  [
    "a backup counts as having all acknowledged writes of another backup that the same holder attached at the same time",
    adoptedIn(7),
    adoptedIn(7),
    true,
  ],
  [
    "a backup does not count as having all writes of another backup that the same holder attached later",
    adoptedIn(7),
    adoptedIn(8),
    false,
  ],
  [
    "a holder's copy counts as having all acknowledged writes of its backup's copy",
    holder(FIRST),
    backup(FIRST),
    true,
  ],
  [
    "an in-sync backup's copy counts as having all acknowledged writes of its holder's copy",
    backup(FIRST),
    holder(FIRST),
    true,
  ],
  [
    "a copy with a later holder epoch has all acknowledged writes of a copy with an earlier epoch",
    backup(FIRST + 1),
    adoptedIn(8),
    true,
  ],
  [
    "a copy with an earlier holder epoch may lack writes of a copy with a later epoch",
    holder(FIRST),
    backup(FIRST + 1),
    false,
  ],
  [
    "a copy with a higher but unrelated holder epoch may lack writes of another copy",
    holder(2 ** 47),
    backup(FIRST),
    false,
  ],
])("%s", (_, current, other, expected) => {
  expect(covers(current, other)).toBe(expected);
});
