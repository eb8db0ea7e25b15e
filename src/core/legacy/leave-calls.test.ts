// A leave notifies each member once, with limited concurrency, and counts the members that it could not
// notify.

import fc from "fast-check";
import { expect, test } from "vitest";
import { LeaveCalls } from "./leave-calls.js";

const DEADLINE_MS = 5_000;

/** A leave that notifies these members, with the calls that it made and its result. */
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

test("a leave with no members ends at once", () => {
  const { leave, called, ends } = farewellTo([], 16);
  expect(leave.hasEnded).toBe(true);
  expect(called).toEqual([]);
  expect(ends).toEqual([[0, 0]]);
});

test("a leave limits concurrent calls, and starts the next when one is answered or fails", () => {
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

test("a leave ends once at its timeout, however many members it has notified", () => {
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

test("every member is called once, and counted as notified or not, for any outcomes", () => {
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
