import { expect, test, vi } from "vitest";
import { ManualClock } from "../../../test/support/manual-clock.js";
import { Linger } from "./linger.js";

function lingerAfter(...replyCounts) {
  const [clock, onEnd] = [new ManualClock(), vi.fn()];
  const linger = new Linger(clock, onEnd);
  for (const count of replyCounts) {
    linger.end();
    linger.onReplies(count);
  }
  return { clock, onEnd, linger };
}

test("a quiet agent delays no call", () => {
  expect(lingerAfter(10).linger.delays()).toBe(false);
});

test("a busy agent waits until each reply has been followed by a command", () => {
  const { linger, onEnd } = lingerAfter(1_000, 2);
  linger.onCommand();
  expect(linger.delays()).toBe(true);
  linger.onCommand();
  expect([linger.delays(), onEnd.mock.calls.length]).toEqual([false, 1]);
});

test("a command from a connection that has been quiet leaves a busy agent at once", () => {
  const { linger, clock } = lingerAfter(1_000);
  expect(linger.delays()).toBe(true);
  linger.onCommand(clock.now() - 10);
  expect(linger.delays()).toBe(false);
});

test("a busy agent waits for at most a millisecond", async () => {
  const { linger, onEnd, clock } = lingerAfter(1_000);
  expect(linger.delays()).toBe(true);
  await clock.advance(1);
  expect([linger.delays(), onEnd.mock.calls.length]).toEqual([false, 1]);
});
