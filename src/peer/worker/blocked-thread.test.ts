import { expect, test } from "vitest";
import { BlockedThread } from "./blocked-thread.js";

test.each([
  [
    "the application's thread counts as blocked after 1.5 s without a heartbeat",
    [1_000, 1_499, 1_500],
    [false, false, true],
  ],
  [
    "a stall of the whole process does not count as a blocked thread",
    [60_000, 60_001],
    [false, false],
  ],
])("%s", (_, timesMs, blocked) => {
  const heartbeats = new Int32Array(1);
  const thread = new BlockedThread(heartbeats, 0);
  expect(timesMs.map((now) => thread.check(now))).toEqual(blocked);
  heartbeats[0] = 1;
  expect(thread.check(70_000)).toBe(false);
});

test("a thread that blocks twice in quick succession is reported as blocked until it has run for ten seconds without blocking", () => {
  const heartbeats = new Int32Array(1);
  const thread = new BlockedThread(heartbeats, 0);
  const seen = [..."..b..b..bbbbbbbbbbb..b"].map((beat, second) => {
    if (beat === "b") Atomics.add(heartbeats, 0, 1);
    return thread.check(1_000 * (second + 1)) ? "X" : "-";
  });
  expect(seen.join("")).toBe("-X--XXXXXXXXXXXXX---X-");
});
