// Tests a peer's wall clock: which timestamps are rejected as too far ahead, and when the clock is corrected.

import { describe, expect, test } from "vitest";
import { nativeRecord } from "../../../../test/support/native-records.js";
import { WallClock } from "./wall-clock.js";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const START = 1_000 * DAY_MS;

function wallClock(): WallClock {
  return new WallClock(START, START, DAY_MS, 0);
}

describe("other members' clocks", () => {
  test.each([
    ["a peer that is alone adopts one clock that is days ahead", [3 * DAY_MS], true, 3 * DAY_MS],
    ["a peer that is not alone ignores one clock that is days ahead", [3 * DAY_MS], false, 0],
    [
      "a peer that is not alone ignores two clocks that are days ahead",
      [3 * DAY_MS, 3 * DAY_MS],
      false,
      0,
    ],
    [
      "three of three clocks that are days ahead are adopted",
      [3 * DAY_MS, 3 * DAY_MS, 4 * DAY_MS],
      false,
      3 * DAY_MS,
    ],
    [
      "two of three clocks that are days ahead are ignored, because the peer's system clock makes it two of four",
      [0, 3 * DAY_MS, 4 * DAY_MS],
      false,
      0,
    ],
    [
      "three of four clocks that are days ahead are adopted",
      [0, 3 * DAY_MS, 3 * DAY_MS, 4 * DAY_MS],
      false,
      3 * DAY_MS,
    ],
    [
      "two of four clocks that are days ahead are ignored",
      [0, 1, 3 * DAY_MS, 4 * DAY_MS],
      false,
      0,
    ],
    ["without reported clocks, the time is unchanged", [], true, 0],
    ["a clock that is only 11 hours ahead is ignored", [11 * HOUR_MS], true, 0],
    [
      "two of three clocks that are days behind are ignored",
      [0, -3 * DAY_MS, -3 * DAY_MS],
      false,
      0,
    ],
    [
      "three of three clocks that are days behind are adopted",
      [-3 * DAY_MS, -3 * DAY_MS, -3 * DAY_MS],
      false,
      -3 * DAY_MS,
    ],
    ["a peer that is alone adopts one clock that is days behind", [-3 * DAY_MS], true, -3 * DAY_MS],
  ])(
    "a peer adopts other members' wall-clock time only if a majority of clocks is far from its own: %s",
    (_, leadsMs, isAlone, expectedMs) => {
      const days = wallClock();
      days.compare(
        leadsMs.map((leadMs) => START + leadMs),
        isAlone,
      );
      expect(days.wallMs(0)).toBe(START + expectedMs);
      expect(days.wallMs(HOUR_MS)).toBe(START + expectedMs + HOUR_MS);
    },
  );

  test.each([
    ["one reported clock agrees with the system clock", 3, [0], 0],
    ["one reported clock disagrees with the system clock", 0, [3], 0],
    ["one of two reported clocks agrees with the system clock", 3, [0, 3], 0],
    ["two reported clocks disagree with the system clock", 0, [3, 3], 0],
    ["no clock is reported", 3, [], 3],
  ])(
    "a peer adopts the time that untrusted members report only if its own system clock agrees with that time (%s)",
    (_, day, toldDays, expected) => {
      const days = new WallClock(START + day * DAY_MS, START, DAY_MS, 0);
      days.confirm(toldDays.map((told) => START + told * DAY_MS));
      expect(days.wallMs(0)).toBe(START + expected * DAY_MS);
    },
  );

  test("a peer reverts its time after a forward jump of the system clock if another member's clock has not jumped", () => {
    const days = wallClock();
    days.step(2 * DAY_MS, false);
    expect(days.wallMs(0)).toBe(START + 2 * DAY_MS);
    expect(days.confirm([START + 2 * DAY_MS])).toBe(false);
    expect(days.confirm([START])).toBe(true);
    expect(days.wallMs(0)).toBe(START);
  });

  test("a record that was rejected as too far in the future becomes valid after the peer adopts another member's later time", () => {
    const days = wallClock();
    const record = nativeRecord("10.0.0.9:7946", { generation: START + 3 * DAY_MS });
    expect(days.faultOf(record, 0)).toBe("generation-out-of-range");
    days.compare([START + 3 * DAY_MS], true);
    expect(days.faultOf(record, 0)).toBeUndefined();
  });
});

test("a peer checks a received record about itself for a future start time against the members' median time, not its own clock", () => {
  const days = wallClock();
  const faultOf = (leadMs: number) =>
    days.ownFaultOf(nativeRecord("10.0.0.1:7946", { generation: START + leadMs }), 0);
  const tell = (hours: number) => {
    const clocks = [1, 2, 3].map(() => START + hours * HOUR_MS);
    expect(days.compare(clocks, false)).toBe(false);
  };
  expect(faultOf(DAY_MS)).toBeUndefined();
  tell(-6);
  expect(faultOf(DAY_MS)).toBe("generation-out-of-range");
  expect(faultOf(DAY_MS - 6 * HOUR_MS)).toBeUndefined();
  tell(6);
  expect(faultOf(DAY_MS + 6 * HOUR_MS)).toBeUndefined();
  expect(faultOf(DAY_MS + 6 * HOUR_MS + 1)).toBe("generation-out-of-range");
});

describe("a jump of the system clock", () => {
  test.each([
    [
      "a peer's time follows the system clock when that clock jumps forwards by more than a day",
      [25 * HOUR_MS],
      false,
      25 * HOUR_MS,
    ],
    [
      "a peer's time does not follow the system clock when that clock jumps forwards by only eleven hours",
      [11 * HOUR_MS],
      false,
      0,
    ],
    [
      "a peer's time follows the system clock after that clock has jumped forwards twice, by eight hours each time",
      [8 * HOUR_MS, 8 * HOUR_MS],
      false,
      16 * HOUR_MS,
    ],
    [
      "a peer that is not alone ignores the change when the system clock is set back by more than a day",
      [-25 * HOUR_MS],
      false,
      0,
    ],
    [
      "a lone peer's time follows the system clock when that clock is set back by more than a day",
      [-25 * HOUR_MS],
      true,
      -25 * HOUR_MS,
    ],
    [
      "a peer's time is unchanged after the system clock jumps forwards and then back by the same amount",
      [25 * HOUR_MS, -25 * HOUR_MS],
      false,
      0,
    ],
    [
      "a peer's time follows the system clock 25 hours forwards, but does not then follow it 50 hours backwards",
      [25 * HOUR_MS, -50 * HOUR_MS],
      false,
      25 * HOUR_MS,
    ],
  ])("%s", (_, stepsMs, isAlone, expectedMs) => {
    const days = wallClock();
    for (const byMs of stepsMs) days.step(byMs, isAlone);
    expect(days.wallMs(0)).toBe(START + expectedMs);
  });

  test.each([
    ["small jumps of that clock do not change the peer's time", [-2 * HOUR_MS, HOUR_MS], 0],
    [
      "a large jump of that clock forwards moves the peer's time by the same amount",
      [16 * HOUR_MS],
      16 * HOUR_MS,
    ],
    [
      "two eight-hour jumps of that clock add up and move the peer's time",
      [8 * HOUR_MS, 8 * HOUR_MS],
      16 * HOUR_MS,
    ],
    ["a jump that corrects that clock does not change the peer's time", [-22 * HOUR_MS], 0],
    [
      "a large jump forwards after that clock was corrected moves the peer's time",
      [-22 * HOUR_MS, 16 * HOUR_MS],
      16 * HOUR_MS,
    ],
  ])("when a peer knows that its system clock is 22 hours ahead, %s", (_, stepsMs, expectedMs) => {
    const corrected = new WallClock(START + 22 * HOUR_MS, START + 22 * HOUR_MS, DAY_MS, 0);
    corrected.compare([START], true);
    const kept = new WallClock(START, START + 22 * HOUR_MS, DAY_MS, 0);
    for (const days of [corrected, kept]) {
      for (const byMs of stepsMs) days.step(byMs, false);
      expect(days.wallMs(0)).toBe(START + expectedMs);
    }
  });

  test("a peer reverts its time after a jump of the system clock if most members' clocks disagree, and reports the system clock as wrong", () => {
    const days = wallClock();
    expect(days.step(72 * HOUR_MS, false)).toBe(true);
    expect(days.systemFault).toBeUndefined();
    expect(days.compare([START, START + 1, START + 2], false)).toBe(true);
    expect(days.wallMs(0)).toBe(START + 1);
    expect(days.systemFault).toBe("72.0 h ahead of");
    days.step(-72 * HOUR_MS, false);
    expect(days.systemFault).toBeUndefined();
  });
});

test("a peer's estimate of the cluster's time is the median of the members' clocks, ignoring clocks that are days away from its own", () => {
  const clock = wallClock();
  clock.hear(
    [HOUR_MS, HOUR_MS, 3 * DAY_MS, 3 * DAY_MS, 3 * DAY_MS].map((leadMs) => START + leadMs),
  );
  expect(clock.commonMs(0)).toBe(START + HOUR_MS);
});

test("the tombstone of a member that never answered expires within an hour", () => {
  const clock = wallClock();
  expect(clock.untilMinuteMs(clock.expiry(0, true), 0)).toBeLessThan(HOUR_MS);
  expect(clock.untilMinuteMs(clock.expiry(0), 0)).toBeGreaterThanOrEqual(DAY_MS);
});
