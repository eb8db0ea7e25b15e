import { expect, test } from "vitest";
import { Batching } from "./batching.js";

/** Sends one batch for each entry of `delaysMs`, late by that delay, and returns the pause after the last batch. */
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

test("batches are sent without a pause while at most three members make changes, even under load", () => {
  expect(pauseAfter(LATE, "abc")).toBe(0);
});

function busyAt(now: number): Batching {
  const batching = new Batching();
  for (const owner of "abcd") batching.onActive(owner, now);
  return batching;
}

test("the pause grows to match the answer delay of two slow neighbours, and resets when that measurement expires or one of them answers promptly", () => {
  const batching = busyAt(1_000);
  batching.onAnswered("a", 0, 1_000);
  expect(batching.pauseMs(1_000)).toBe(20);
  batching.onAnswered("b", 200, 1_000);
  batching.onSent(1_000, 1_000);
  expect([batching.nextAtMs, batching.pauseMs(5_000)]).toEqual([1_800, 20]);
  batching.onAnswered("a", 1_090, 1_100);
  expect(batching.nextAtMs).toBe(1_120);
});

test("the pause grows with the number of members that may send to the same seed", () => {
  const batching = busyAt(0);
  batching.setSeedSenders(300);
  expect(batching.pauseMs(0)).toBe(75);
});

test.each([
  ["lifts the pause", 63, 0, 0],
  ["keeps the pause of a large cluster", 64, 0, 20],
  ["keeps the pause of an overloaded machine", 9, 1_000, 80],
])("an urgent change %s", (_, otherMembers, delayMs, nextAtMs) => {
  const batching = busyAt(0);
  batching.onSent(-delayMs, 0);
  batching.hurry(otherMembers, 0);
  batching.onSent(0, 0);
  expect(batching.nextAtMs).toBe(nextAtMs);
});
