import { expect, test } from "vitest";
import { BlockedThread } from "./blocked-thread.js";

test.each([
  [
    "the application's thread counts as blocked after 1.5 s without a heartbeat",
    [1_000, 1_499, 1_500],
    [false, false, true],
  ],
  [
    "the application's thread does not count as blocked when the whole process was paused",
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

test("an application thread that blocks twice in quick succession counts as blocked until it has run freely for ten seconds", () => {
  const heartbeats = new Int32Array(1);
  const thread = new BlockedThread(heartbeats, 0);
  const seen = [..."..b..b..bbbbbbbbbbb..b"].map((beat, second) => {
    if (beat === "b") Atomics.add(heartbeats, 0, 1);
    return thread.check(1_000 * (second + 1)) ? "X" : "-";
  });
  expect(seen.join("")).toBe("-X--XXXXXXXXXXXXX---X-");
});
