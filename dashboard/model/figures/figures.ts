// The history of the agent's statistics, and the values and counter rates that the charts draw from it.

import { signal } from "@preact/signals";
import {
  FIGURES_BREAK_MS,
  FIGURES_FINE_MS,
  FIGURES_KEPT_MS,
  FIGURES_STEP_MS,
} from "../common/limits.js";

/** The values of the agent's statistics at one point in time. A sample may lack some statistics. */
export interface Sample {
  readonly atMs: number;
  readonly figures: Readonly<Record<string, number>>;
}

/** A point of a line: null breaks the line, and undefined lets it continue across a missing value. */
export type LineValue = number | null | undefined;

/** The latest samples, oldest first. */
export const samples = signal<readonly Sample[]>([]);

/** Adds the statistics samples from one response of the agent to the page's history. */
export function takeFigures(told: readonly Sample[]): void {
  samples.value = mergeSamples(samples.peek(), told);
}

/**
 * Merges the newly received samples `told` into the `known` samples. Known samples that are not older than the first
 * new sample are replaced. Samples older than `FIGURES_KEPT_MS` are dropped.
 */
export function mergeSamples(known: readonly Sample[], told: readonly Sample[]): readonly Sample[] {
  const [first, last] = [told[0], told.at(-1)];
  if (first === undefined || last === undefined) return known;
  const before = known.filter(({ atMs }) => atMs < first.atMs);
  return [...before, ...told].filter(({ atMs }) => atMs >= last.atMs - FIGURES_KEPT_MS);
}

/**
 * A sentinel for a sample's statistics. It marks a period in which the agent took no samples, because it was down or
 * its machine slept.
 */
const NOTHING: Sample["figures"] = {};

/**
 * Returns the samples of the last `spanMs` for a chart. A long span is thinned out, and a marker sample that breaks the
 * line is inserted wherever samples are missing.
 */
export function spanOf(all: readonly Sample[], spanMs: number): readonly Sample[] {
  const endMs = all.at(-1)?.atMs ?? 0;
  const wanted = all.filter(({ atMs }) => atMs >= endMs - spanMs);
  const isLong = endMs - (wanted[0]?.atMs ?? endMs) > FIGURES_FINE_MS;
  const within = isLong ? inSteps(wanted) : wanted;
  return within.flatMap((sample, index) => {
    const pauseMs = sample.atMs - (within[index - 1]?.atMs ?? sample.atMs);
    if (pauseMs <= FIGURES_BREAK_MS) return sample;
    return [{ atMs: sample.atMs - pauseMs / 2, figures: NOTHING }, sample];
  });
}

/**
 * Thins out the samples to one per `FIGURES_STEP_MS`, and keeps the sample with the most statistics from each step.
 * Without this, a chart would show the latest minutes at a finer resolution than earlier minutes, and the line would
 * seem to become noisy.
 */
function inSteps(all: readonly Sample[]): readonly Sample[] {
  const steps = new Map<number, Sample>();
  for (const sample of all) {
    const step = Math.floor(sample.atMs / FIGURES_STEP_MS);
    const known = steps.get(step);
    if (known === undefined || sizeOf(sample) > sizeOf(known)) steps.set(step, sample);
  }
  return [...steps.values()];
}

function sizeOf({ figures }: Sample): number {
  return Object.keys(figures).length;
}

/** Returns the value of the statistic `name` in each sample. */
export function values(of: readonly Sample[], name: string): LineValue[] {
  return of.map(({ figures }) => (figures === NOTHING ? null : figures[name]));
}

/** A counter's rate per second. */
export function rates(of: readonly Sample[], name: string): LineValue[] {
  return between(of, name, (before, after) => {
    const seconds = (after.atMs - before.atMs) / 1_000;
    return seconds <= 0 ? undefined : rise(before, after, name) / seconds;
  });
}

/** The increase of `sum` per increase of `count`, such as milliseconds per answer. */
export function means(of: readonly Sample[], sum: string, count: string): LineValue[] {
  return between(of, count, (before, after) => {
    const events = rise(before, after, count);
    return events === 0 ? undefined : rise(before, after, sum) / events;
  });
}

/**
 * Applies `measure` to consecutive samples that have the counter. A counter that fell means that
 * the agent restarted, so the line breaks there.
 */
function between(
  of: readonly Sample[],
  counter: string,
  measure: (before: Sample, after: Sample) => LineValue,
): LineValue[] {
  let before: Sample | undefined;
  return of.map((sample) => {
    if (sample.figures === NOTHING) {
      before = undefined;
      return null;
    }
    if (sample.figures[counter] === undefined) return undefined;
    const value =
      before === undefined || rise(before, sample, counter) < 0 ? null : measure(before, sample);
    before = sample;
    return value;
  });
}

function rise(from: Sample, to: Sample, name: string): number {
  return (to.figures[name] ?? 0) - (from.figures[name] ?? 0);
}
