import { expect, test } from "vitest";
import { FrameLoad } from "./frame-load.js";

test("the frames of one page do not make the stores busy, and a flood does so only until shortly after its end", () => {
  const load = new FrameLoad();
  load.onFrame({ kind: "lease" }, -100);
  for (let count = 0; count < 12; count += 1) load.onFrame({ kind: "lease" }, 0);
  expect(load.isBusy(0)).toBe(false);
  for (let now = 0; now <= 1_000; now += 10) load.onFrame({ kind: "calls", calls: Array(10) }, now);
  expect([load.isBusy(1_010), load.isBusy(1_050)]).toEqual([true, false]);
});

test("the backlog after a blocked event loop does not make the stores busy", () => {
  const load = new FrameLoad();
  for (const now of [0, 2_000]) load.onFrame({ kind: "calls", calls: Array(100) }, now);
  expect(load.isBusy(2_000)).toBe(false);
});

test.each([
  ["answers", "answers"],
  ["writes", "records"],
])("each item of a frame of %s counts towards the load", (kind, field) => {
  const load = new FrameLoad();
  for (let now = 0; now <= 100; now += 10) load.onFrame({ kind, [field]: Array(10) }, now);
  expect(load.isBusy(100)).toBe(true);
});
