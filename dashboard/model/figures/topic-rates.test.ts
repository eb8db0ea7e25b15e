import { expect, test } from "vitest";
import { topicRates } from "./topic-rates.js";

function reading(atMs: number, counts: Record<string, number>) {
  return { atMs, topics: Object.entries(counts).map(([name, messages]) => ({ name, messages })) };
}

test("the dashboard computes messages per second for each topic, and omits topics that are new or whose count decreased", () => {
  const before = reading(1_000, { busy: 10, idle: 3, fallen: 9 });
  const now = reading(3_000, { busy: 15, idle: 3, fallen: 1, fresh: 500 });
  expect(Object.fromEntries(topicRates(before, now))).toEqual({ busy: 2.5, idle: 0 });
});
