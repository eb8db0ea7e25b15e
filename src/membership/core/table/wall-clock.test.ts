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
    ["one ahead is adopted by a peer that is alone", [3 * DAY_MS], true, 3 * DAY_MS],
    ["one ahead is ignored by a peer that is not alone", [3 * DAY_MS], false, 0],
    ["two ahead are ignored by a peer that is not alone", [3 * DAY_MS, 3 * DAY_MS], false, 0],
    ["three of three are adopted", [3 * DAY_MS, 3 * DAY_MS, 4 * DAY_MS], false, 3 * DAY_MS],
    [
      "two of three are ignored, being only half when ours is counted",
      [0, 3 * DAY_MS, 4 * DAY_MS],
      false,
      0,
    ],
    ["three of four are adopted", [0, 3 * DAY_MS, 3 * DAY_MS, 4 * DAY_MS], false, 3 * DAY_MS],
    ["two of four are ignored", [0, 1, 3 * DAY_MS, 4 * DAY_MS], false, 0],
    ["no clocks change nothing", [], true, 0],
    ["one that is only hours ahead is ignored", [11 * HOUR_MS], true, 0],
    ["two of three that are behind are ignored", [0, -3 * DAY_MS, -3 * DAY_MS], false, 0],
    [
      "three of three that are behind are adopted",
      [-3 * DAY_MS, -3 * DAY_MS, -3 * DAY_MS],
      false,
      -3 * DAY_MS,
    ],
    ["one behind is adopted by a peer that is alone", [-3 * DAY_MS], true, -3 * DAY_MS],
  ])("are adopted only by majority: %s", (_, leadsMs, isAlone, expectedMs) => {
    const days = wallClock();
    days.compare(
      leadsMs.map((leadMs) => START + leadMs),
      isAlone,
    );
    expect(days.wallMs(0)).toBe(START + expectedMs);
    expect(days.wallMs(HOUR_MS)).toBe(START + expectedMs + HOUR_MS);
  });

  test.each([
    ["one clock agrees", 3, [0], 0],
    ["one clock disagrees", 0, [3], 0],
    ["one of two clocks agrees", 3, [0, 3], 0],
    ["two clocks disagree", 0, [3, 3], 0],
    ["there are no clocks", 3, [], 3],
  ])(
    "correct our time without a quorum only if the system clock agrees with them: %s",
    (_, day, toldDays, expected) => {
      const days = new WallClock(START + day * DAY_MS, START, DAY_MS, 0);
      days.confirm(toldDays.map((told) => START + told * DAY_MS));
      expect(days.wallMs(0)).toBe(START + expected * DAY_MS);
    },
  );

  test("undo a jump of the system clock if one of them still shows our previous time", () => {
    const days = wallClock();
    days.step(2 * DAY_MS, false);
    expect(days.wallMs(0)).toBe(START + 2 * DAY_MS);
    expect(days.confirm([START + 2 * DAY_MS])).toBe(false);
    expect(days.confirm([START])).toBe(true);
    expect(days.wallMs(0)).toBe(START);
  });

  test("once adopted, make a record valid that was rejected as too far in the future", () => {
    const days = wallClock();
    const record = nativeRecord("10.0.0.9:7946", { generation: START + 3 * DAY_MS });
    expect(days.faultOf(record, 0)).toBe("generation-out-of-range");
    days.compare([START + 3 * DAY_MS], true);
    expect(days.faultOf(record, 0)).toBeUndefined();
  });
});

test("a claim about ourselves is checked against the majority's time if that is hours from ours", () => {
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
    ["of more than a day forwards is followed", [25 * HOUR_MS], false, 25 * HOUR_MS],
    ["of eleven hours forwards is ignored", [11 * HOUR_MS], false, 0],
    [
      "of eight hours forwards is followed when a second such jump adds to it",
      [8 * HOUR_MS, 8 * HOUR_MS],
      false,
      16 * HOUR_MS,
    ],
    ["backwards is ignored", [-25 * HOUR_MS], false, 0],
    ["backwards is followed by a peer that is alone", [-25 * HOUR_MS], true, -25 * HOUR_MS],
    [
      "forwards and then back by the same amount leaves the time unchanged",
      [25 * HOUR_MS, -25 * HOUR_MS],
      false,
      0,
    ],
    [
      "forwards is followed, but a later, larger jump backwards is not",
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
    ["a small step does not bring its time back", [-2 * HOUR_MS, HOUR_MS], 0],
    ["a large step ahead is followed by the same amount", [16 * HOUR_MS], 16 * HOUR_MS],
    ["steps of hours are followed once they add up", [8 * HOUR_MS, 8 * HOUR_MS], 16 * HOUR_MS],
    ["a step that corrects it is ignored", [-22 * HOUR_MS], 0],
    ["a large step after its correction is followed", [-22 * HOUR_MS, 16 * HOUR_MS], 16 * HOUR_MS],
  ])(
    "after other members' clocks have shown the system clock to be wrong: %s",
    (_, stepsMs, expectedMs) => {
      const corrected = new WallClock(START + 22 * HOUR_MS, START + 22 * HOUR_MS, DAY_MS, 0);
      corrected.compare([START], true);
      const kept = new WallClock(START, START + 22 * HOUR_MS, DAY_MS, 0);
      for (const days of [corrected, kept]) {
        for (const byMs of stepsMs) days.step(byMs, false);
        expect(days.wallMs(0)).toBe(START + expectedMs);
      }
    },
  );

  test("is undone if most members' clocks disagree with it, and the system clock is reported as wrong", () => {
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

test("the common time is the median of the clocks near ours, and ignores clocks that are days away", () => {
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
