import { expect, test } from "vitest";
import { means, mergeSamples, rates, type Sample, spanOf, values } from "./figures.js";

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

const sample = (atMs: number, figures: Record<string, number>): Sample => ({ atMs, figures });
const timesOf = (of: readonly Sample[]): number[] => of.map(({ atMs }) => atMs);

test("a dashboard chart shows a counter's increase per second, and breaks the line when the counter decreases", () => {
  const run = [sample(0, { n: 10 }), sample(2_000, { n: 14 }), sample(4_000, { n: 3 })];
  expect(rates(run, "n")).toEqual([null, 2, null]);
});

test("a dashboard chart computes a counter's rate across samples that lack that counter", () => {
  const run = [sample(0, { n: 10 }), sample(1_000, { m: 1 }), sample(4_000, { n: 30 })];
  expect(rates(run, "n")).toEqual([null, undefined, 5]);
});

test("a dashboard chart plots a mean as the increase of a sum divided by the increase of a count, and skips intervals without new events", () => {
  const run = [
    sample(0, { sum: 1, count: 1 }),
    sample(2_000, { sum: 4, count: 3 }),
    sample(4_000, { sum: 4, count: 3 }),
  ];
  expect(means(run, "sum", "count")).toEqual([null, 1.5, undefined]);
});

test("a dashboard chart skips a sample that lacks the plotted statistic", () => {
  expect(values([sample(0, { m: 1 }), sample(1, { n: 0 })], "n")).toEqual([undefined, 0]);
});

test("a dashboard chart breaks its line at a long gap between samples, but not between samples that are ten seconds apart", () => {
  const run = [0, 10_000, 20_000, 240_000, 241_000].map((atMs) => {
    return sample(atMs, { n: atMs / 1_000, sum: atMs, count: atMs });
  });
  const shown = spanOf(run, HOUR_MS);
  expect(values(shown, "n")).toEqual([0, 10, 20, null, 240, 241]);
  expect(rates(shown, "n")).toEqual([null, 1, 1, null, null, 1]);
  expect(means(shown, "sum", "count")).toEqual([null, 1, 1, null, null, 1]);
});

test("a dashboard chart shows only the samples within the requested time span", () => {
  const run = [0, 1, 2, 3, 4].map((minute) => sample(minute * 20_000, { n: minute }));
  expect(timesOf(spanOf(run, 40_000))).toEqual([40_000, 60_000, 80_000]);
});

test("a dashboard chart of a long time span keeps one sample per ten seconds, and prefers the sample with the most statistics", () => {
  const old = Array.from({ length: 60 }, (_, index) => sample(index * 10_000, { n: 1, m: 1 }));
  const latest = Array.from({ length: 600 }, (_, second) => {
    return sample(600_000 + second * 1_000, second % 10 === 3 ? { n: 1, m: 1 } : { m: 1 });
  });
  const long = spanOf([...old, ...latest], HOUR_MS);
  expect(long).toHaveLength(120);
  expect(values(long, "n")).not.toContain(undefined);
  expect(spanOf([...old, ...latest], 5 * MINUTE_MS)).toHaveLength(301);
});

test("the dashboard replaces its statistics samples with the agent's new samples for the same period, and keeps earlier samples", () => {
  const known = [sample(1_000, { n: 1 }), sample(2_000, { n: 2 }), sample(3_000, { n: 3 })];
  const told = [sample(2_000, { n: 20 }), sample(4_000, { n: 40 })];
  expect(mergeSamples(known, told)).toEqual([known[0], ...told]);
  expect(mergeSamples(known, [])).toBe(known);
});

test("the dashboard drops statistics samples that are older than an hour", () => {
  const known = [sample(0, { n: 1 }), sample(MINUTE_MS, { n: 2 })];
  const told = [sample(HOUR_MS + 1_000, { n: 3 })];
  expect(timesOf(mergeSamples(known, told))).toEqual([MINUTE_MS, HOUR_MS + 1_000]);
});
