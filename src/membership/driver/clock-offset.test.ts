// Tests that the offset between the wall clock and the monotonic clock is stable, and changes when the wall clock is
// set.

import { expect, test } from "vitest";
import { realEnvironment } from "../../transport/host/environment.js";
import { ClockOffset } from "./clock-offset.js";

function newClocks(): { clocks: { wallMs: number; nowMs: number }; clock: ClockOffset } {
  const clocks = { wallMs: 1_000_000, nowMs: 400 };
  const environment = {
    // This test sends nothing, so it needs no transport.
    ...realEnvironment(undefined as never),
    now: () => clocks.nowMs,
    wallClockMs: () => clocks.wallMs,
  };
  return { clocks, clock: new ClockOffset(environment) };
}

test("small jitter between the wall clock and the monotonic clock does not change the tracked offset between them", () => {
  const { clocks, clock } = newClocks();
  expect(clock.offsetMs).toBe(999_600);
  clocks.nowMs += 50.4;
  clocks.wallMs += 49;
  expect(clock.offsetMs).toBe(999_600);
});

test("setting the wall clock changes its tracked offset from the monotonic clock", () => {
  const { clocks, clock } = newClocks();
  clocks.wallMs -= 3_600_000;
  expect(clock.offsetMs).toBe(999_600 - 3_600_000);
});
