// The offset between the two clocks is steady while both run, and changes when the wall clock is set.

import { expect, test } from "vitest";
import { realEnvironment } from "../../transport/host/environment.js";
import { ClockOffset } from "./clock-offset.js";

function newClocks(): { clocks: { wallMs: number; nowMs: number }; clock: ClockOffset } {
  const clocks = { wallMs: 1_000_000, nowMs: 400 };
  const environment = {
    // Nothing is sent here.
    ...realEnvironment(undefined as never),
    now: () => clocks.nowMs,
    wallClockMs: () => clocks.wallMs,
  };
  return { clocks, clock: new ClockOffset(environment) };
}

test("small differences between two readings do not change the offset", () => {
  const { clocks, clock } = newClocks();
  expect(clock.offsetMs).toBe(999_600);
  clocks.nowMs += 50.4;
  clocks.wallMs += 49;
  expect(clock.offsetMs).toBe(999_600);
});

test("setting the wall clock changes the offset", () => {
  const { clocks, clock } = newClocks();
  clocks.wallMs -= 3_600_000;
  expect(clock.offsetMs).toBe(999_600 - 3_600_000);
});
