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

test("after a shard is handed over, its new holder's epoch (the number of its period in control) is ordered after the previous holder's", () => {
  const next = epochAfter({ giver: holder(FIRST) });
  expect([follows(next, FIRST), follows(FIRST, next), follows(next, next)]).toEqual([
    true,
    false,
    false,
  ]);
});

test("a new shard holder's epoch number is ordered after the epoch of a blocked member's old copy, even after a hundred failovers", () => {
  let epoch = FIRST;
  for (let crash = 0; crash < 100; crash += 1) {
    const next = epochAfter({ blocked: backup(FIRST), own: backup(epoch) });
    expect([follows(next, epoch), follows(next, FIRST)]).toEqual([true, true]);
    epoch = next;
  }
});

test("the epoch numbers of a shard's holders on the two sides of a split cannot be ordered, even after ten moves on one side", () => {
  const takenOver = epochAfter({ own: backup(FIRST) });
  let returning = FIRST;
  for (let move = 0; move < 10; move += 1) returning = epochAfter({ giver: holder(returning) });
  expect([follows(returning, takenOver), follows(takenOver, returning)]).toEqual([false, false]);
});

test("a new shard holder's epoch number cannot be ordered against a much higher, unrelated epoch number", () => {
  const next = epochAfter({ giver: holder(FIRST), other: backup(2 ** 47) });
  expect([follows(2 ** 47, next), follows(next, 2 ** 47)]).toEqual([false, false]);
});

test("a new shard holder's epoch number is ordered after a blocked member's epoch, even if the previous holder's epoch is unrelated to that member's", () => {
  const next = epochAfter({ giver: holder(2 ** 47), blocked: backup(FIRST) });
  expect(follows(next, FIRST)).toBe(true);
});

test("two members that compete to take over from the same holder get different epoch numbers", () => {
  expect(epochAfter({ giver: holder(FIRST) })).not.toBe(epochAfter({ giver: holder(FIRST) }));
});

const adoptedIn = (round) => ({ ...backup(FIRST), round });

test.each([
  [
    "a shard's backup counts as having all acknowledged writes of an older backup of the same holder",
    adoptedIn(8),
    adoptedIn(7),
    true,
  ],
  [
    "a shard's backup counts as having all acknowledged writes of another backup that began replicating from the same holder at the same time",
    adoptedIn(7),
    adoptedIn(7),
    true,
  ],
  [
    "a shard's backup does not count as having all acknowledged writes of a newer backup of the same holder",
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
    "a shard's copy counts as having all acknowledged writes of a copy that dates from an earlier holder",
    backup(FIRST + 1),
    adoptedIn(8),
    true,
  ],
  [
    "a shard's copy does not count as having all acknowledged writes of a copy that dates from a later holder",
    holder(FIRST),
    backup(FIRST + 1),
    false,
  ],
  [
    "a shard's copy does not count as having another copy's writes merely because its epoch number is much higher",
    holder(2 ** 47),
    backup(FIRST),
    false,
  ],
])("%s", (_, current, other, expected) => {
  expect(covers(current, other)).toBe(expected);
});
