// Telling every member that this peer goes: each once, so many at a time, and an honest count of who
// was not told.

import fc from "fast-check";
import { expect, test } from "vitest";
import { LeaveCalls } from "./leave-calls.js";

const DEADLINE_MS = 5_000;

/** A leave to these members, whom it has called, and how it ended. */
function farewellTo(members: readonly string[], maxUnderWay: number) {
  const called: string[] = [];
  const ends: (readonly [told: number, untold: number])[] = [];
  const leave = new LeaveCalls({
    maxUnderWay,
    call: (address) => called.push(address),
    onEnded: (told, untold) => ends.push([told, untold]),
  });
  leave.begin([...members], DEADLINE_MS, 0);
  return { leave, called, ends };
}

test("with nobody to tell it ends at once", () => {
  const { leave, called, ends } = farewellTo([], 16);
  expect(leave.hasEnded).toBe(true);
  expect(called).toEqual([]);
  expect(ends).toEqual([[0, 0]]);
});

test("so many are told at a time, and the next when one of them has answered or failed", () => {
  const { leave, called, ends } = farewellTo(["a", "b", "c", "d"], 2);
  expect(called).toHaveLength(2);
  leave.onCallEnded(true, 1);
  expect(called).toHaveLength(3);
  leave.onCallEnded(false, 2);
  expect(called.toSorted()).toEqual(["a", "b", "c", "d"]);
  leave.onCallEnded(true, 3);
  expect(leave.hasEnded).toBe(false);
  leave.onCallEnded(true, 4);
  expect(ends).toEqual([[3, 1]]);
});

test("it ends when its time is over, whoever was told by then, and only once", () => {
  const { leave, called, ends } = farewellTo(["a", "b", "c", "d"], 2);
  expect(leave.deadlineMs).toBe(DEADLINE_MS);
  leave.onCallEnded(true, 1);
  leave.onTimeout(DEADLINE_MS - 1);
  expect(leave.hasEnded).toBe(false);
  leave.onTimeout(DEADLINE_MS);
  leave.onCallEnded(true, DEADLINE_MS + 1);
  expect(called).toHaveLength(3);
  expect(ends).toEqual([[1, 3]]);
});

test("everyone is told once, or counted as not told, in every history", () => {
  const members = fc.uniqueArray(
    fc.nat(1_000).map((index) => `member ${index}`),
    { maxLength: 20 },
  );
  fc.assert(
    fc.property(
      members,
      fc.integer({ min: 1, max: 5 }),
      fc.infiniteStream(fc.boolean()),
      (list, most, chance) => {
        const { leave, called, ends } = farewellTo(list, most);
        let answered = 0;
        for (let ended = 0; !leave.hasEnded; ended += 1) {
          expect(called.length - ended).toBeLessThanOrEqual(most);
          const isAnswered = chance.next().value;
          if (isAnswered) answered += 1;
          leave.onCallEnded(isAnswered, 0);
        }
        expect(called.toSorted()).toEqual(list.toSorted());
        expect(ends).toEqual([[answered, list.length - answered]]);
      },
    ),
  );
});
