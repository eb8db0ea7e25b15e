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

test("the epoch after a hand-over is ordered after the previous epoch", () => {
  const next = epochAfter({ giver: holder(FIRST) });
  expect([follows(next, FIRST), follows(FIRST, next), follows(next, next)]).toEqual([
    true,
    false,
    false,
  ]);
});

test("a blocked member's epoch is still ordered before the current epoch after a hundred crashes", () => {
  let epoch = FIRST;
  for (let crash = 0; crash < 100; crash += 1) {
    const next = epochAfter({ blocked: backup(FIRST), own: backup(epoch) });
    expect([follows(next, epoch), follows(next, FIRST)]).toEqual([true, true]);
    epoch = next;
  }
});

test("epochs from the two sides of a split are unordered, however often one side has moved the shard", () => {
  const takenOver = epochAfter({ own: backup(FIRST) });
  let returning = FIRST;
  for (let move = 0; move < 10; move += 1) returning = epochAfter({ giver: holder(returning) });
  expect([follows(returning, takenOver), follows(takenOver, returning)]).toEqual([false, false]);
});

test("a high epoch from a disk or an older release is unordered relative to the next epoch", () => {
  const next = epochAfter({ giver: holder(FIRST), other: backup(2 ** 47) });
  expect([follows(2 ** 47, next), follows(next, 2 ** 47)]).toEqual([false, false]);
});

test("the next epoch is ordered after a blocked member's copy, even if a holder's epoch is in another chain", () => {
  const next = epochAfter({ giver: holder(2 ** 47), blocked: backup(FIRST) });
  expect(follows(next, FIRST)).toBe(true);
});

test("two competing successors of the same epoch get different epochs", () => {
  expect(epochAfter({ giver: holder(FIRST) })).not.toBe(epochAfter({ giver: holder(FIRST) }));
});

const adoptedIn = (round) => ({ ...backup(FIRST), round });

test.each([
  [
    "a backup has all acknowledged writes of a backup that was adopted earlier",
    adoptedIn(8),
    adoptedIn(7),
    true,
  ],
  [
    "a backup has all acknowledged writes of a backup from the same adoption",
    adoptedIn(7),
    adoptedIn(7),
    true,
  ],
  [
    "a backup may lack writes of a backup that was adopted later",
    adoptedIn(7),
    adoptedIn(8),
    false,
  ],
  ["a holder has all acknowledged writes of its backup", holder(FIRST), backup(FIRST), true],
  ["a backup has all acknowledged writes of its holder", backup(FIRST), holder(FIRST), true],
  [
    "a copy from a later epoch has all acknowledged writes of an earlier epoch",
    backup(FIRST + 1),
    adoptedIn(8),
    true,
  ],
  [
    "a copy from an earlier epoch may lack writes of a later epoch",
    holder(FIRST),
    backup(FIRST + 1),
    false,
  ],
  [
    "a copy with a higher epoch from an unrelated chain may lack writes of the other copy",
    holder(2 ** 47),
    backup(FIRST),
    false,
  ],
])("%s", (_, current, other, expected) => {
  expect(covers(current, other)).toBe(expected);
});
