import { expect, test } from "vitest";
import { Batching } from "./batching.js";

/** Sends a batch with each delay, and returns the last pause. */
function pauseAfter(delaysMs: number[], owners = "abcd"): number {
  const batching = new Batching();
  let now = 0;
  for (const delayMs of delaysMs) {
    const readyAtMs = now;
    now = Math.max(now, batching.nextAtMs) + delayMs;
    for (const owner of owners) batching.onActive(owner, now);
    batching.onSent(readyAtMs, now);
  }
  return Math.max(0, Math.round(batching.nextAtMs - now));
}

const LATE = Array(100).fill(100);

test.each([
  ["stays short while timers are on time", Array(100).fill(5), 20],
  ["grows little after a single stall", [60_000], 80],
  ["grows while batches are late", LATE, 500],
  ["is short again once the load has ended", [...LATE, ...Array(1_000).fill(0)], 20],
])("the pause between batches %s", (_, delaysMs, pauseMs) => {
  expect(pauseAfter(delaysMs)).toBe(pauseMs);
});

test("the changes of a few members never wait, even under load", () => {
  expect(pauseAfter(LATE, "abc")).toBe(0);
});
