import { expect, test, vi } from "vitest";
import { Gathering, LONGEST_TURN_MS } from "./gathering.js";

test.each([
  ["an iteration brings no input", [2, 1, 0, 0], 1.5],
  ["it has waited 2 ms", [2, 1, 1, 1, 1, 1], 2],
])("a postponed update gathers input until %s", (_, inputsByTurn, expectedMs) => {
  const ends = [];
  let now = 0;
  const update = vi.fn(() => now);
  const gathering = new Gathering({ now: () => now, setTimer: (end) => ends.push(end) }, update);
  for (const inputs of inputsByTurn) {
    for (let left = inputs; left > 0; left -= 1) gathering.postpone(now);
    now += 0.5;
    ends.shift()?.();
  }
  expect(update).toHaveNthReturnedWith(1, expectedMs);
});

test("coalesces requests into one update, and schedules another if the first has not run after LONGEST_TURN_MS", () => {
  const setTimer = vi.fn();
  const gathering = new Gathering({ setTimer }, () => {});
  for (const now of [0, 1, LONGEST_TURN_MS - 1]) gathering.postpone(now);
  expect(setTimer).toHaveBeenCalledTimes(1);
  gathering.postpone(LONGEST_TURN_MS);
  expect(setTimer).toHaveBeenCalledTimes(2);
});

/** Runs iterations of a millisecond with this many inputs each, and returns the share of inputs that waited. */
function waitingShare(loop, iterations, inputs) {
  let waited = 0;
  for (let left = iterations; left > 0; left -= 1) {
    loop.now += 1;
    for (let count = 0; count < inputs; count += 1) {
      if (!loop.gathering.pays(loop.now)) continue;
      loop.gathering.postpone(loop.now);
      waited += 1;
    }
    while (loop.ends.length > 0) loop.ends.shift()();
  }
  return waited / (iterations * inputs);
}

function newLoop() {
  const loop = { now: 0, ends: [] };
  const clock = { now: () => loop.now, setTimer: (end) => loop.ends.push(end) };
  return Object.assign(loop, { gathering: new Gathering(clock, () => {}) });
}

test("inputs wait while iterations bring several, and rarely while they come one at a time", () => {
  const loop = newLoop();
  expect(waitingShare(loop, 1_000, 1)).toBeLessThan(0.1);
  expect(waitingShare(loop, 1_000, 3)).toBeGreaterThan(0.95);
  expect(waitingShare(loop, 1_000, 1)).toBeLessThan(0.1);
});

test("the backlog after a blocked event loop does not wait", () => {
  const loop = newLoop();
  waitingShare(loop, 1_000, 3);
  loop.now += 2_000;
  expect(waitingShare(loop, 1, 100)).toBe(0);
});
