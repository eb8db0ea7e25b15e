import { expect, test } from "vitest";
import { forkRandom } from "../../../simulator/world/random.js";
import { follows, nextEpoch } from "./epochs.js";

const random = forkRandom(1, "epochs");
const FIRST = 2 ** 40;
const holder = (holderEpoch) => ({ holderEpoch, state: "current" });
const backup = (holderEpoch) => ({ holderEpoch, round: 7, state: "current" });

function epochAfter(copies) {
  const directory = { copiesOf: () => Object.entries(copies), excluded: new Set(["blocked"]) };
  return nextEpoch({ mesh: { random }, directory }, 0);
}

test("a hand-over continues the chain", () => {
  const next = epochAfter({ giver: holder(FIRST) });
  expect([follows(next, FIRST), follows(FIRST, next), follows(next, next)]).toEqual([
    true,
    false,
    false,
  ]);
});

test("a blocked member's copy stays outdated through a hundred crashes", () => {
  let epoch = FIRST;
  for (let crash = 0; crash < 100; crash += 1) {
    const next = epochAfter({ blocked: backup(FIRST), own: backup(epoch) });
    expect([follows(next, epoch), follows(next, FIRST)]).toEqual([true, true]);
    epoch = next;
  }
});

test("a high epoch that returns from a split outranks no copy of the other side", () => {
  const takenOver = epochAfter({ own: backup(FIRST) });
  let returning = FIRST;
  for (let move = 0; move < 10; move += 1) returning = epochAfter({ giver: holder(returning) });
  expect([follows(returning, takenOver), follows(takenOver, returning)]).toEqual([false, false]);
});

test("a high epoch from a disk or an older release is no part of the chain", () => {
  const next = epochAfter({ giver: holder(FIRST), other: backup(2 ** 47) });
  expect([follows(2 ** 47, next), follows(next, 2 ** 47)]).toEqual([false, false]);
});
