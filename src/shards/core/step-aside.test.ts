import { expect, test } from "vitest";
import { StepAside } from "./step-aside.js";

test("a member lets other members hold its shards for 30 s if one of those shards keeps failing for 3 s", () => {
  const aside = new StepAside();
  aside.onFailure(0, 0, 0);
  aside.onSuccess(0);
  for (const now of [5_000, 7_999]) aside.onFailure(0, now, now);
  expect(aside.untilMs).toBe(-Infinity);
  aside.onFailure(0, 8_000, 8_000);
  expect(aside.untilMs).toBe(38_000);
});

test("the period in which a failing member avoids holding shards doubles each time, up to ten minutes, and resets after ten minutes without failures", () => {
  const aside = new StepAside();
  const seconds = [0, 0, 0, 0, 0, 0, 0, 600_000].map((calmMs) => {
    const now = Math.max(0, aside.untilMs) + calmMs;
    aside.begin(now);
    return (aside.untilMs - now) / 1_000;
  });
  expect(seconds).toEqual([30, 60, 120, 240, 480, 600, 600, 30]);
});
