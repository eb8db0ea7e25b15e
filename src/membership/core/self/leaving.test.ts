// Tests that a leave completes at its timeout, or when all notified peers have acknowledged it and at least one of them
// stays in the cluster.

import { describe, expect, test } from "vitest";
import { forged, LoneNode } from "../../../../test/support/lone-node.js";
import { addressOf, nativeRecord } from "../../../../test/support/native-records.js";
import { deadRecord } from "../table/member-record.js";
import {
  Leaving,
  type LeavingEnd,
  leftLately,
  MAX_EXTRA_NOTIFIED,
  MOST_LEFT_LATELY,
} from "./leaving.js";

const [ONE, TWO, THREE] = ["10.0.0.1:7946", "10.0.0.2:7946", "10.0.0.3:7946"];
/** A time before the timeout of every leave in these tests. */
const NOW_MS = 1_000;

function newLeave(listed: readonly string[] = []) {
  const ends: LeavingEnd[] = [];
  const toldLate: (readonly string[])[] = [];
  const leaving = new Leaving({
    tell: (addresses) => void toldLate.push(addresses),
    listed: () => listed,
    onEnded: (end) => void ends.push(end),
  });
  return { leaving, ends, toldLate };
}

describe("a leave", () => {
  test("a leave completes when every notified member has acknowledged it by answering a probe sent after the leave announcement", () => {
    const { leaving, ends } = newLeave();
    leaving.begin([ONE, TWO], 7, 5_000);
    leaving.onAnswered(ONE, 8);
    leaving.endIfAcknowledged(NOW_MS);
    expect(leaving.hasEnded).toBe(false);
    leaving.onAnswered(TWO, 9);
    expect(leaving.hasEnded).toBe(false);
    leaving.endIfAcknowledged(NOW_MS);
    expect(ends).toEqual([{ told: 2, untold: 0 }]);
  });

  test("a leaving peer does not treat a probe's answer as acknowledging its leave if the probe was sent before the leave announcement", () => {
    const { leaving, ends } = newLeave();
    leaving.begin([ONE], 7, 5_000);
    leaving.onAnswered(ONE, 7);
    leaving.endIfAcknowledged(NOW_MS);
    expect(ends).toEqual([]);
    leaving.onTimeout(5_000);
    expect(ends).toEqual([{ told: 0, untold: 1 }]);
  });

  test("a leaving peer does not wait for an acknowledgement from a member that is also leaving, and does not count that member as notified", () => {
    const { leaving, ends } = newLeave();
    leaving.begin([ONE, TWO], 7, 5_000);
    leaving.onDead(ONE);
    leaving.onAnswered(TWO, 9);
    leaving.endIfAcknowledged(NOW_MS);
    expect(ends).toEqual([{ told: 1, untold: 0 }]);
    leaving.onDead(TWO);
    leaving.endIfAcknowledged(NOW_MS);
    expect(ends).toHaveLength(1);
  });

  test("a leaving peer resends its leave announcement when a member's link breaks, and stops waiting for that member if the link breaks again", () => {
    const { leaving, ends, toldLate } = newLeave();
    leaving.begin([ONE, TWO], 7, 5_000);
    leaving.onLost(ONE);
    leaving.onAnswered(TWO, 9);
    leaving.endIfAcknowledged(NOW_MS);
    expect(toldLate).toEqual([[ONE]]);
    expect(ends).toEqual([]);
    leaving.onLost(ONE);
    leaving.endIfAcknowledged(NOW_MS);
    expect(ends).toEqual([{ told: 1, untold: 1 }]);
  });

  test("a leave completes immediately if there is no member to notify, and reports its completion only once", () => {
    const { leaving, ends } = newLeave();
    leaving.endIfAcknowledged(NOW_MS);
    expect(ends).toEqual([]);
    leaving.begin([], 7, 5_000);
    leaving.endIfAcknowledged(NOW_MS);
    leaving.onTimeout(5_000);
    expect(ends).toEqual([{ told: 0, untold: 0 }]);
  });
});

describe("a leave whose notified members all leave too", () => {
  test("a leaving peer notifies further members if every member that it has notified is leaving too", () => {
    const { leaving, ends, toldLate } = newLeave([ONE, TWO, THREE]);
    leaving.begin([ONE], 7, 5_000);
    leaving.onAnswered(ONE, 8);
    leaving.onDead(ONE);
    leaving.endIfAcknowledged(NOW_MS);
    expect(toldLate).toEqual([[TWO, THREE]]);
    leaving.onLost(TWO);
    leaving.onAnswered(THREE, 9);
    leaving.endIfAcknowledged(NOW_MS);
    expect(ends).toEqual([{ told: 2, untold: 1 }]);
  });

  test("a leaving peer without links dials at most MAX_EXTRA_NOTIFIED members, and completes its leave when all those dials fail", () => {
    const many = Array.from(
      { length: MAX_EXTRA_NOTIFIED + 5 },
      (_, index) => `10.0.1.${index}:7946`,
    );
    const { leaving, ends, toldLate } = newLeave(many);
    leaving.begin([], 7, 5_000);
    leaving.endIfAcknowledged(NOW_MS);
    expect(toldLate.flat()).toEqual(many.slice(0, MAX_EXTRA_NOTIFIED));
    for (const address of many) leaving.onLost(address);
    leaving.endIfAcknowledged(NOW_MS);
    expect(toldLate).toHaveLength(1);
    expect(ends).toEqual([{ told: 0, untold: MAX_EXTRA_NOTIFIED }]);
  });
});

test("leftLately returns at most MOST_LEFT_LATELY members that left in the last five seconds, preferring the most recent", () => {
  const live = nativeRecord(addressOf(900));
  const failed = deadRecord(nativeRecord(addressOf(901)), "failed", 100);
  const left = Array.from({ length: MOST_LEFT_LATELY + 2 }, (_, index) =>
    deadRecord(nativeRecord(addressOf(index)), "left", 100),
  );
  const records = [live, failed, ...left];
  const changedAtMs = (address: string) => left.findIndex((record) => record.address === address);
  expect(leftLately(records, changedAtMs, 1_000)).toEqual(left.slice(2));
  // Only the last member left less than five seconds before this time.
  expect(leftLately(records, changedAtMs, 5_000 + MOST_LEFT_LATELY)).toEqual(left.slice(-1));
  expect(leftLately(records, changedAtMs, 60_000)).toEqual([]);
});

test("a leaving peer also announces its leave to a member that was declared failed but is still linked, and probes that member", () => {
  const lone = new LoneNode();
  const peer = lone.meets("10.0.0.2:7946");
  peer.tells(forged(peer.address));
  peer.tells(forged(peer.address, { status: "failed" }));
  // The failure report takes effect because the member does not refute it in time.
  lone.advance(9_000);
  expect(lone.core.lists(peer.address)).toBe(false);
  peer.received.length = 0;
  lone.act((core, now) => core.leave(now));
  expect(peer.received.map(({ type }) => type)).toEqual(["rumors", "probe"]);
});
