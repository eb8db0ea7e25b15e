import { expect, test, vi } from "vitest";
import { LONGEST_TURN_MS, PostponedUpdate } from "./postponed-update.js";

test.each([
  ["an iteration brings no input", [2, 1, 0, 0], 1.5],
  ["it has waited 2 ms", [2, 1, 1, 1, 1, 1], 2],
])("a postponed update gathers input until %s", (_, inputsByTurn, expectedMs) => {
  const ends = [];
  let now = 0;
  const update = vi.fn(() => now);
  const postponed = new PostponedUpdate(
    { now: () => now, setTimer: (end) => ends.push(end) },
    update,
  );
  for (const inputs of inputsByTurn) {
    for (let left = inputs; left > 0; left -= 1) postponed.request(now);
    now += 0.5;
    ends.shift()?.();
  }
  expect(update).toHaveNthReturnedWith(1, expectedMs);
});

test("coalesces requests into one update, and schedules another if the first has not run after LONGEST_TURN_MS", () => {
  const setTimer = vi.fn();
  const postponed = new PostponedUpdate({ setTimer }, () => {});
  for (const now of [0, 1, LONGEST_TURN_MS - 1]) postponed.request(now);
  expect(setTimer).toHaveBeenCalledTimes(1);
  postponed.request(LONGEST_TURN_MS);
  expect(setTimer).toHaveBeenCalledTimes(2);
});
