import { expect, test } from "vitest";
import { ManualClock } from "../../test/support/manual-clock.js";
import { StallWatch } from "./stall-watch.js";

const STALL_MS = 400;

function rig(others = ["other"]) {
  const [clock, live] = [new ManualClock(), new Set(others)];
  const watch = new StallWatch(clock, { liveMembers: () => live }, STALL_MS);
  watch.onStep(0);
  return { clock, live, watch };
}

test("a lone member sets no timer and detects no stall", () => {
  const { watch } = rig([]);
  expect([watch.needsStep, watch.nextAtMs, watch.hasStalled(1e6)]).toEqual([
    false,
    Infinity,
    false,
  ]);
});

test("a lone member starts watching for stalls when another member joins", () => {
  const { live, watch } = rig([]);
  live.add("other");
  expect(watch.needsStep).toBe(true);
  watch.onStep(1_000);
  expect([watch.needsStep, watch.nextAtMs, watch.hasStalled(2_000)]).toEqual([false, 1_200, true]);
});

test("a gap of 1.5 times stallMs between two steps counts as a stall", () => {
  const { watch } = rig();
  expect([watch.hasStalled(599), watch.hasStalled(600)]).toEqual([false, true]);
});

test("a suspension of the machine counts as a stall, although the monotonic clock did not advance", () => {
  const { clock, watch } = rig();
  clock.wallOffsetMs += 600;
  expect(watch.hasStalled(0)).toBe(true);
});

test("a stall is detected even if the other members were removed from the list during it", () => {
  const { live, watch } = rig();
  live.clear();
  expect(watch.hasStalled(600)).toBe(true);
  watch.onStep(600);
  expect(watch.nextAtMs).toBe(Infinity);
});
