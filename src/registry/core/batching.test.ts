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
  ["stays at 20 ms while timers fire on time", Array(100).fill(5), 20],
  ["grows only to 80 ms after a single long stall", [60_000], 80],
  ["grows to 500 ms while batches keep being sent late", LATE, 500],
  ["returns to 20 ms after batches are on time again", [...LATE, ...Array(1_000).fill(0)], 20],
])("the pause between the registry's batches of changes %s", (_, delaysMs, pauseMs) => {
  expect(pauseAfter(delaysMs)).toBe(pauseMs);
});

test("the registry does not pause between its batches of changes while only three members make changes, even if its timers fire late", () => {
  expect(pauseAfter(LATE, "abc")).toBe(0);
});

function busyAt(now: number): Batching {
  const batching = new Batching();
  for (const owner of "abcd") batching.onActive(owner, now);
  return batching;
}

test("slow answers lengthen the pause between the registry's batches of changes only while at least two neighbours have recently been slow", () => {
  const batching = busyAt(1_000);
  batching.onAnswered("a", 0, 1_000);
  expect(batching.pauseMs(1_000)).toBe(20);
  batching.onAnswered("b", 200, 1_000);
  batching.onSent(1_000, 1_000);
  expect([batching.nextAtMs, batching.pauseMs(5_000)]).toEqual([1_800, 20]);
  batching.onAnswered("a", 1_090, 1_100);
  expect(batching.nextAtMs).toBe(1_120);
});

test("the registry pauses longer between its batches of changes when many members may be sending to the same seed", () => {
  const batching = busyAt(0);
  batching.setSeedSenders(300);
  expect(batching.pauseMs(0)).toBe(75);
});

test.each([
  ["suspends the pause between batches in a cluster of 64 members", 63, 0, 0],
  ["does not suspend the pause between batches in a cluster of 65 members", 64, 0, 20],
  ["does not suspend the pause between batches on an overloaded machine", 9, 1_000, 80],
])("an urgent registry change %s", (_, otherMembers, delayMs, nextAtMs) => {
  const batching = busyAt(0);
  batching.onSent(-delayMs, 0);
  batching.hurry(otherMembers, 0);
  batching.onSent(0, 0);
  expect(batching.nextAtMs).toBe(nextAtMs);
});
