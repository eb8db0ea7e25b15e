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

test("StallWatch sets no timer and detects no stall while its member is alone in the cluster", () => {
  const { watch } = rig([]);
  expect([watch.needsStep, watch.nextAtMs, watch.hasStalled(1e6)]).toEqual([
    false,
    Infinity,
    false,
  ]);
});

test("a member that was alone in its cluster starts watching for its own stalls when another member joins", () => {
  const { live, watch } = rig([]);
  live.add("other");
  expect(watch.needsStep).toBe(true);
  watch.onStep(1_000);
  expect([watch.needsStep, watch.nextAtMs, watch.hasStalled(2_000)]).toEqual([false, 1_200, true]);
});

test("StallWatch reports a stall when 1.5 times stallMs has passed since its last update, and not earlier", () => {
  const { watch } = rig();
  expect([watch.hasStalled(599), watch.hasStalled(600)]).toEqual([false, true]);
});

test("a suspension of the machine counts as a stall, although the monotonic clock did not advance", () => {
  const { clock, watch } = rig();
  clock.wallOffsetMs += 600;
  expect(watch.hasStalled(0)).toBe(true);
});

test("a member detects its own stall even if all other members were removed from its list during the stall", () => {
  const { live, watch } = rig();
  live.clear();
  expect(watch.hasStalled(600)).toBe(true);
  watch.onStep(600);
  expect(watch.nextAtMs).toBe(Infinity);
});
