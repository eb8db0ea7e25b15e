import { expect, test } from "vitest";
import { RecentCounts } from "./recent-counts.js";

test("RecentCounts.isOften is true only while a key has at least the threshold number of events in the time window", () => {
  const recurrence = new RecentCounts({ often: 2, withinMs: 10, maxSubjects: 8 });
  recurrence.add("a", 0);
  expect(recurrence.isOften("a", 0)).toBe(false);
  recurrence.add("a", 5);
  expect(recurrence.isOften("a", 9)).toBe(true);
  expect(recurrence.isOften("a", 10)).toBe(false);
  expect(recurrence.isOften("b", 9)).toBe(false);
});

test("RecentCounts evicts the least recently counted key when it tracks more than maxSubjects keys", () => {
  const recurrence = new RecentCounts({ often: 1, withinMs: 10, maxSubjects: 2 });
  for (const subject of ["a", "b", "a", "c"]) recurrence.add(subject, 0);
  expect(["a", "b", "c"].map((subject) => recurrence.isOften(subject, 0))).toEqual([
    true,
    false,
    true,
  ]);
});
