import { expect, test } from "vitest";
import { SenderClock } from "./sender-clock.js";

test.each([
  ["a pause of the receiver", [0, 100, 8_000, 9_000], [5, 9_000, 9_000, 9_007], [5, 5, 5, 7]],
  ["a sleep of the sender", [0, 100, 1_100], [5, 3_100, 4_100], [5, 5, 3_000]],
  ["an hour of drift", [0, 3_600_000], [5, 3_601_000], [5, 1_000]],
])(
  "the estimated offset of a sender's clock follows lasting changes, but ignores delayed frames: %s",
  (_, sent, read, offsets) => {
    const clock = new SenderClock();
    expect(sent.map((ms, index) => clock.offsetOf(ms, read[index]))).toEqual(offsets);
  },
);

test("a frame's delay cannot be judged without an earlier frame, or after minutes in which the clocks may have drifted", () => {
  const clock = new SenderClock();
  expect(clock.canJudgeAt(0)).toBe(false);
  clock.offsetOf(0, 0);
  expect([clock.canJudgeAt(400_000), clock.canJudgeAt(600_000)]).toEqual([true, false]);
});
