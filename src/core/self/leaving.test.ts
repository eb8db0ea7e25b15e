// A leave ends when all told peers have heard of it, including one that stays, or at its timeout.

import { describe, expect, test } from "vitest";
import { forged, LoneNode } from "../../../test/support/lone-node.js";
import { addressOf, nativeRecord } from "../../../test/support/native-records.js";
import { deadRecord } from "../membership/member-record.js";
import {
  Leaving,
  type LeavingEnd,
  leftLately,
  MAX_TOLD_LATE,
  MOST_LEFT_LATELY,
} from "./leaving.js";

const [ONE, TWO, THREE] = ["10.0.0.1:7946", "10.0.0.2:7946", "10.0.0.3:7946"];

function departure(listed: readonly string[] = []) {
  const ends: LeavingEnd[] = [];
  const toldLate: (readonly string[])[] = [];
  const leaving = new Leaving({
    tell: (addresses) => void toldLate.push(addresses),
    listed: () => listed,
    onEnded: (end) => void ends.push(end),
  });
  return { leaving, ends, toldLate };
}

describe("a departure", () => {
  test("ends once each has answered what was asked after it was told", () => {
    const { leaving, ends } = departure();
    leaving.begin([ONE, TWO], 7, 5_000);
    leaving.onAnswered(ONE, 8);
    leaving.endIfTold();
    expect(leaving.hasEnded).toBe(false);
    leaving.onAnswered(TWO, 9);
    expect(leaving.hasEnded).toBe(false);
    leaving.endIfTold();
    expect(ends).toEqual([{ told: 2, untold: 0 }]);
  });

  test("does not take the answer to an earlier question for a sign that it was heard", () => {
    const { leaving, ends } = departure();
    leaving.begin([ONE], 7, 5_000);
    leaving.onAnswered(ONE, 7);
    leaving.endIfTold();
    expect(ends).toEqual([]);
    leaving.onTimeout(5_000);
    expect(ends).toEqual([{ told: 0, untold: 1 }]);
  });

  test("does not wait for one that goes too, and does not count it as told", () => {
    const { leaving, ends } = departure();
    leaving.begin([ONE, TWO], 7, 5_000);
    leaving.onDead(ONE);
    leaving.onAnswered(TWO, 9);
    leaving.endIfTold();
    expect(ends).toEqual([{ told: 1, untold: 0 }]);
    leaving.onDead(TWO);
    leaving.endIfTold();
    expect(ends).toHaveLength(1);
  });

  test("tells one whose link has ended once more, and does not wait where that link ends too", () => {
    const { leaving, ends, toldLate } = departure();
    leaving.begin([ONE, TWO], 7, 5_000);
    leaving.onLost(ONE);
    leaving.onAnswered(TWO, 9);
    leaving.endIfTold();
    expect(toldLate).toEqual([[ONE]]);
    expect(ends).toEqual([]);
    leaving.onLost(ONE);
    leaving.endIfTold();
    expect(ends).toEqual([{ told: 1, untold: 1 }]);
  });

  test("ends at once where there is nobody to be told, and only once", () => {
    const { leaving, ends } = departure();
    leaving.endIfTold();
    expect(ends).toEqual([]);
    leaving.begin([], 7, 5_000);
    leaving.endIfTold();
    leaving.onTimeout(5_000);
    expect(ends).toEqual([{ told: 0, untold: 0 }]);
  });
});

describe("where all leave who were told", () => {
  test("others of the list are, until one that stays has heard", () => {
    const { leaving, ends, toldLate } = departure([ONE, TWO, THREE]);
    leaving.begin([ONE], 7, 5_000);
    leaving.onAnswered(ONE, 8);
    leaving.onDead(ONE);
    leaving.endIfTold();
    expect(toldLate).toEqual([[TWO, THREE]]);
    leaving.onLost(TWO);
    leaving.onAnswered(THREE, 9);
    leaving.endIfTold();
    expect(ends).toEqual([{ told: 2, untold: 1 }]);
  });

  test("it ends once none is left to tell, and after so many in any case", () => {
    const many = Array.from({ length: MAX_TOLD_LATE + 5 }, (_, index) => `10.0.1.${index}:7946`);
    const { leaving, ends, toldLate } = departure(many);
    leaving.begin([], 7, 5_000);
    leaving.endIfTold();
    expect(toldLate.flat()).toEqual(many.slice(0, MAX_TOLD_LATE));
    for (const address of many) leaving.onLost(address);
    leaving.endIfTold();
    expect(toldLate).toHaveLength(1);
    expect(ends).toEqual([{ told: 0, untold: MAX_TOLD_LATE }]);
  });
});

test("those who left just now are told of too, the latest of them", () => {
  const live = nativeRecord(addressOf(900));
  const failed = deadRecord(nativeRecord(addressOf(901)), "failed", 100);
  const left = Array.from({ length: MOST_LEFT_LATELY + 2 }, (_, index) =>
    deadRecord(nativeRecord(addressOf(index)), "left", 100),
  );
  const records = [live, failed, ...left];
  const changedAtMs = (address: string) => left.findIndex((record) => record.address === address);
  expect(leftLately(records, changedAtMs, 1_000)).toEqual(left.slice(2));
  // The first of them was told of five seconds ago.
  expect(leftLately(records, changedAtMs, 5_000 + MOST_LEFT_LATELY)).toEqual(left.slice(-1));
  expect(leftLately(records, changedAtMs, 60_000)).toEqual([]);
});

test("one that was declared failed, and is linked to us, is told and waited for", () => {
  const lone = new LoneNode();
  const peer = lone.meets("10.0.0.2:7946");
  peer.tells(forged(peer.address));
  peer.tells(forged(peer.address, { status: "failed" }));
  // The report takes effect once the member has not refuted it in time.
  lone.advance(9_000);
  expect(lone.core.lists(peer.address)).toBe(false);
  peer.received.length = 0;
  lone.act((core, now) => core.leave(now));
  expect(peer.received.map(({ type }) => type)).toEqual(["rumors", "probe"]);
});
