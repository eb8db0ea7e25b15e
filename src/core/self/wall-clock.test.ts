// A peer's time of day: which timestamps are too far ahead of it, and when it corrects itself.

import { describe, expect, test } from "vitest";
import { nativeRecord } from "../../../test/support/native-records.js";
import { WallClock } from "./wall-clock.js";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const START = 1_000 * DAY_MS;

function wallClock(): WallClock {
  return new WallClock(START, START, DAY_MS, 0);
}

describe("the clocks of others", () => {
  test.each([
    ["one, by who has nobody else", [3 * DAY_MS], true, 3 * DAY_MS],
    ["one, not by who has others", [3 * DAY_MS], false, 0],
    ["two, not by who has others", [3 * DAY_MS, 3 * DAY_MS], false, 0],
    ["all of three", [3 * DAY_MS, 3 * DAY_MS, 4 * DAY_MS], false, 3 * DAY_MS],
    ["two of three, not: with ours they are half", [0, 3 * DAY_MS, 4 * DAY_MS], false, 0],
    ["three of four", [0, 3 * DAY_MS, 3 * DAY_MS, 4 * DAY_MS], false, 3 * DAY_MS],
    ["half of four, not", [0, 1, 3 * DAY_MS, 4 * DAY_MS], false, 0],
    ["nobody, where there is none", [], true, 0],
    ["no one who is ahead by hours alone", [11 * HOUR_MS], true, 0],
    ["half who are behind, not", [0, -3 * DAY_MS, -3 * DAY_MS], false, 0],
    ["all who are behind", [-3 * DAY_MS, -3 * DAY_MS, -3 * DAY_MS], false, -3 * DAY_MS],
    ["one who is behind, by who has nobody else", [-3 * DAY_MS], true, -3 * DAY_MS],
  ])("are believed of %s", (_, leadsMs, isAlone, expectedMs) => {
    const days = wallClock();
    days.compare(
      leadsMs.map((leadMs) => START + leadMs),
      isAlone,
    );
    expect(days.wallMs(0)).toBe(START + expectedMs);
    expect(days.wallMs(HOUR_MS)).toBe(START + expectedMs + HOUR_MS);
  });

  test.each([
    ["one, with this machine", 3, [0], 0],
    ["one, against it", 0, [3], 0],
    ["one of two, with this machine", 3, [0, 3], 0],
    ["two, against it", 0, [3, 3], 0],
    ["nobody, where there is none", 3, [], 3],
  ])(
    "however few, are believed where this machine says so too: %s",
    (_, day, toldDays, expected) => {
      const days = new WallClock(START + day * DAY_MS, START, DAY_MS, 0);
      days.confirm(toldDays.map((told) => START + told * DAY_MS));
      expect(days.wallMs(0)).toBe(START + expected * DAY_MS);
    },
  );

  test("one that still goes by what we went by undoes a step of this machine's clock", () => {
    const days = wallClock();
    days.step(2 * DAY_MS, false);
    expect(days.wallMs(0)).toBe(START + 2 * DAY_MS);
    expect(days.confirm([START + 2 * DAY_MS])).toBe(false);
    expect(days.confirm([START])).toBe(true);
    expect(days.wallMs(0)).toBe(START);
  });

  test("once believed, make those records credible that were from the far future", () => {
    const days = wallClock();
    const record = nativeRecord("10.0.0.9:7946", { generation: START + 3 * DAY_MS });
    expect(days.faultOf(record, 0)).toBe("generation-out-of-range");
    days.compare([START + 3 * DAY_MS], true);
    expect(days.faultOf(record, 0)).toBeUndefined();
  });
});

test("a generation is believed up to a day ahead", () => {
  const days = wallClock();
  const faultOf = (leadMs: number) =>
    days.faultOf(nativeRecord("10.0.0.9:7946", { generation: START + leadMs }), 0);
  expect(faultOf(DAY_MS)).toBeUndefined();
  expect(faultOf(DAY_MS + 1)).toBe("generation-out-of-range");
});

test("what is said of ourselves is held against the time of most others, where that is hours from ours", () => {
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

describe("a step of this machine's clock", () => {
  test.each([
    ["far ahead is followed", [25 * HOUR_MS], false, 25 * HOUR_MS],
    ["by hours is not", [11 * HOUR_MS], false, 0],
    ["by hours is followed once they add up", [8 * HOUR_MS, 8 * HOUR_MS], false, 16 * HOUR_MS],
    ["back is not", [-25 * HOUR_MS], false, 0],
    ["back is followed by who is alone", [-25 * HOUR_MS], true, -25 * HOUR_MS],
    ["ahead and back again changes nothing", [25 * HOUR_MS, -25 * HOUR_MS], false, 0],
    [
      "ahead, and further back, is not followed back",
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
    ["by a little is not followed to where that clock is", [-2 * HOUR_MS, HOUR_MS], 0],
    ["far ahead is followed by as much", [16 * HOUR_MS], 16 * HOUR_MS],
    ["by hours is followed by as much once they add up", [8 * HOUR_MS, 8 * HOUR_MS], 16 * HOUR_MS],
    ["that sets it right is none of ours", [-22 * HOUR_MS], 0],
    ["far ahead counts anew once it was right", [-22 * HOUR_MS, 16 * HOUR_MS], 16 * HOUR_MS],
  ])("where others have shown that it is wrong, %s", (_, stepsMs, expectedMs) => {
    const corrected = new WallClock(START + 22 * HOUR_MS, START + 22 * HOUR_MS, DAY_MS, 0);
    corrected.compare([START], true);
    const kept = new WallClock(START, START + 22 * HOUR_MS, DAY_MS, 0);
    for (const days of [corrected, kept]) {
      for (const byMs of stepsMs) days.step(byMs, false);
      expect(days.wallMs(0)).toBe(START + expectedMs);
    }
  });

  test("is undone where most others say so, and this machine's clock is told of as wrong", () => {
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

test("the common time follows near clocks, and ignores far ones", () => {
  const clock = wallClock();
  clock.hear(
    [HOUR_MS, HOUR_MS, 3 * DAY_MS, 3 * DAY_MS, 3 * DAY_MS].map((leadMs) => START + leadMs),
  );
  expect(clock.commonMs(0)).toBe(START + HOUR_MS);
});

test("a member that never proved to be there is forgotten within the hour", () => {
  const clock = wallClock();
  expect(clock.untilMinuteMs(clock.expiry(0, true), 0)).toBeLessThan(HOUR_MS);
  expect(clock.untilMinuteMs(clock.expiry(0), 0)).toBeGreaterThanOrEqual(DAY_MS);
});
