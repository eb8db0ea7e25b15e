// Tests that the rejoin backoff is zero after the first failure, and doubles with each further failure within ten
// minutes.

import { describe, expect, test } from "vitest";
import { RejoinBackoff } from "./rejoin-backoff.js";

const START_MS = 123_456;
const MEMORY_MS = 10 * 60_000;

/**
 * Simulates one confirmed failure, followed by one successful round of probes per second. Returns the time until the
 * peer rejoins.
 */
function failAndReturn(rejoinBackoff: RejoinBackoff, now: number): number {
  rejoinBackoff.begin(now);
  rejoinBackoff.confirm(now);
  for (let afterMs = 0; ; afterMs += 1_000) {
    if (rejoinBackoff.onRound(true, now + afterMs)) return afterMs;
  }
}

test("the rejoin back-off is inactive before the peer has been declared failed", () => {
  const rejoinBackoff = new RejoinBackoff();
  expect(rejoinBackoff.isOn).toBe(false);
  expect(rejoinBackoff.onRound(true, START_MS)).toBe(false);
});

test("a peer that detected its own network to be bad needs three seconds of successful probes to rejoin, even after its first failure", () => {
  const rejoinBackoff = new RejoinBackoff();
  rejoinBackoff.begin(START_MS);
  rejoinBackoff.onBadLine();
  rejoinBackoff.confirm(START_MS);
  expect(rejoinBackoff.onRound(true, START_MS)).toBe(false);
  expect(rejoinBackoff.onRound(true, START_MS + 2_999)).toBe(false);
  expect(rejoinBackoff.onRound(true, START_MS + 3_000)).toBe(true);
});

test("a peer that is declared failed for the first time rejoins as soon as most of its watchers ack its probes, and not before", () => {
  const rejoinBackoff = new RejoinBackoff();
  rejoinBackoff.begin(START_MS);
  expect(rejoinBackoff.isOn).toBe(true);
  expect(rejoinBackoff.onRound(false, START_MS)).toBe(false);
  expect(rejoinBackoff.isOn).toBe(true);
  expect(rejoinBackoff.onRound(true, START_MS + 1)).toBe(true);
  expect(rejoinBackoff.isOn).toBe(false);
  expect(rejoinBackoff.onRound(true, START_MS + 2)).toBe(false);
});

test("the rejoin back-off is 10 s after a peer's second failure, and doubles with each further failure up to five minutes", () => {
  const rejoinBackoff = new RejoinBackoff();
  const times = Array.from({ length: 9 }, (_, index) =>
    failAndReturn(rejoinBackoff, START_MS + index),
  );
  const seconds = times.map((ms) => ms / 1_000);
  expect(seconds).toEqual([0, 10, 20, 40, 80, 160, 300, 300, 300]);
});

describe("an earlier failure", () => {
  test.each([
    [
      "a failure that is ten minutes old does not lengthen a peer's next rejoin back-off",
      MEMORY_MS,
      0,
    ],
    [
      "a failure that is just under ten minutes old lengthens a peer's next rejoin back-off",
      MEMORY_MS - 1,
      10_000,
    ],
  ])("%s", (_, laterMs, expectedMs) => {
    const rejoinBackoff = new RejoinBackoff();
    failAndReturn(rejoinBackoff, START_MS);
    expect(failAndReturn(rejoinBackoff, START_MS + laterMs)).toBe(expectedMs);
  });
});

describe("a round of probes that most watchers do not ack in time", () => {
  /**
   * The seconds until a peer rejoins after its second failure. It sends one round of probes per second, and `isSound`
   * gives the repeating pattern of which rounds succeed.
   */
  function secondsOut(isSound: readonly boolean[]): number {
    const rejoinBackoff = new RejoinBackoff();
    failAndReturn(rejoinBackoff, START_MS);
    const now = START_MS + 1_000;
    rejoinBackoff.begin(now);
    rejoinBackoff.confirm(now);
    for (let second = 0; second < 1_000; second += 1) {
      const isBack = rejoinBackoff.onRound(
        isSound[second % isSound.length] === true,
        now + second * 1_000,
      );
      if (isBack) return second;
    }
    return Number.POSITIVE_INFINITY;
  }

  test("a failed round of probes sets a peer's progress towards rejoining back by two successful rounds, but does not reset it", () => {
    expect(secondsOut([true])).toBe(10);
    expect(secondsOut([true, true, true, true, true, false])).toBe(16);
  });

  test("a peer in its rejoin back-off does not rejoin if half of its rounds of probes fail", () => {
    expect(secondsOut([true, false])).toBe(Number.POSITIVE_INFINITY);
    const deaf = Array.from({ length: 18 }, (_, second) => second < 9);
    expect(secondsOut(deaf)).toBe(Number.POSITIVE_INFINITY);
  });
});

test("a failure declaration that arrives during the rejoin back-off does not count as another failure", () => {
  const rejoinBackoff = new RejoinBackoff();
  failAndReturn(rejoinBackoff, START_MS);
  rejoinBackoff.begin(START_MS + 1_000);
  rejoinBackoff.confirm(START_MS + 1_000);
  rejoinBackoff.onRound(true, START_MS + 1_000);
  rejoinBackoff.begin(START_MS + 6_000);
  expect(rejoinBackoff.onRound(true, START_MS + 11_000)).toBe(true);
  expect(failAndReturn(rejoinBackoff, START_MS + 20_000)).toBe(20_000);
});

test("an unconfirmed report of a peer's failure neither delays the peer's rejoin nor lengthens its next rejoin back-off", () => {
  const rejoinBackoff = new RejoinBackoff();
  failAndReturn(rejoinBackoff, START_MS);
  for (let index = 1; index < 10; index += 1) {
    const now = START_MS + index * 1_000;
    rejoinBackoff.begin(now);
    expect(rejoinBackoff.onRound(true, now)).toBe(true);
  }
  expect(failAndReturn(rejoinBackoff, START_MS + 20_000)).toBe(10_000);
});

test("a peer's failure lengthens its next rejoin back-off, even if the failure is confirmed only after the peer has rejoined", () => {
  const rejoinBackoff = new RejoinBackoff();
  rejoinBackoff.begin(START_MS);
  expect(rejoinBackoff.onRound(true, START_MS)).toBe(true);
  expect(rejoinBackoff.hasFailedLately(START_MS)).toBe(false);
  rejoinBackoff.confirm(START_MS);
  expect(rejoinBackoff.hasFailedLately(START_MS)).toBe(true);
  expect(failAndReturn(rejoinBackoff, START_MS + 1_000)).toBe(10_000);
});
