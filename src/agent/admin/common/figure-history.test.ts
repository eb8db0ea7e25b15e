import { expect, test } from "vitest";
import { FigureHistory } from "./figure-history.js";

const SECOND_MS = 1_000;
const MINUTE_MS = 60 * SECOND_MS;
const HOUR_MS = 60 * MINUTE_MS;
const START_MS = 1_000 * HOUR_MS;

/**
 * Creates a statistics history in which each sample records whether the statistics that are expensive to measure were
 * requested.
 */
function newHistory() {
  return new FigureHistory((all) => [Number(all)]);
}

/** Takes one sample per second, and returns the time of the last sample. */
function run(history: FigureHistory, fromMs: number, seconds: number): number {
  for (let second = 0; second < seconds; second += 1) history.take(fromMs + second * SECOND_MS);
  return fromMs + (seconds - 1) * SECOND_MS;
}

/** Returns the age in seconds, at `nowMs`, of each sample after `cursor`. */
function agesOf(history: FigureHistory, nowMs: number, cursor = ""): number[] {
  return history.since(cursor).samples.map(({ atMs }) => (nowMs - atMs) / SECOND_MS);
}

test("the statistics history keeps one sample per second for ten minutes, and one per ten seconds for an hour", () => {
  const history = newHistory();
  const nowMs = run(history, START_MS, 3 * 3_600);
  const ages = agesOf(history, nowMs).reverse();
  expect(ages.slice(0, 600)).toEqual(Array.from({ length: 600 }, (_, second) => second));
  const older = ages.slice(600);
  expect(older).toHaveLength(300);
  expect(older.every((age, index) => age === 609 + 10 * index)).toBe(true);
});

test("the statistics history returns all its samples shortly after startup", () => {
  const history = newHistory();
  const nowMs = run(history, START_MS, 4);
  expect(agesOf(history, nowMs)).toEqual([3, 2, 1, 0]);
});

test("the statistics history returns only the samples after a cursor, or all samples if the cursor is too old or unknown", () => {
  const history = newHistory();
  let nowMs = run(history, START_MS, 100);
  const { cursor } = history.since("");
  expect(history.since(cursor).samples).toEqual([]);
  nowMs = run(history, nowMs + SECOND_MS, 2);
  expect(agesOf(history, nowMs, cursor)).toEqual([1, 0]);
  nowMs = run(history, nowMs + SECOND_MS, 700);
  expect(agesOf(history, nowMs, cursor)).toEqual(agesOf(history, nowMs));
  expect(agesOf(history, nowMs, newHistory().since("").cursor)).toEqual(agesOf(history, nowMs));
});

test("the statistics history samples expensive statistics only for five seconds after a client's request", () => {
  const history = newHistory();
  let nowMs = run(history, START_MS, 21);
  const told = () => history.since("").samples.map(({ values: [all] }) => all);
  expect(told()).toEqual(Array(21).fill(0));
  nowMs = run(history, nowMs + SECOND_MS, 8);
  expect(told().slice(21)).toEqual([1, 1, 1, 1, 1, 0, 0, 0]);
});

test("samples in the statistics history from before a system sleep keep their true age", () => {
  const history = newHistory();
  const asleepMs = run(history, START_MS, 3);
  const nowMs = run(history, asleepMs + 8 * HOUR_MS, 2);
  expect(agesOf(history, nowMs)).toEqual([28_803, 28_802, 28_801, 1, 0]);
});

test("samples in the statistics history keep their age when the wall clock is set back", () => {
  const history = newHistory();
  run(history, START_MS, 3);
  const nowMs = run(history, START_MS - HOUR_MS, 2);
  expect(agesOf(history, nowMs)).toEqual([4, 3, 2, 1, 0]);
});
