// The agent's figures over time, and what the charts draw of them: rates of counters, and values.

import { signal } from "@preact/signals";
import { FIGURES_BREAK_MS, FIGURES_FINE_MS, FIGURES_KEPT_MS, FIGURES_STEP_MS } from "./limits.js";

/** The figures that were read at one time; most are read less often than others. */
export interface Sample {
  readonly atMs: number;
  readonly figures: Readonly<Record<string, number>>;
}

/** What a line has at one time: null where it breaks, undefined where it goes on over what is not known. */
export type LineValue = number | null | undefined;

/** The latest samples, oldest first. */
export const samples = signal<readonly Sample[]>([]);

/** Takes one answer in. */
export function takeFigures(told: readonly Sample[]): void {
  samples.value = withTold(samples.peek(), told);
}

/** What was known before the time that the agent tells of, and then what it tells. */
export function withTold(known: readonly Sample[], told: readonly Sample[]): readonly Sample[] {
  const [first, last] = [told[0], told.at(-1)];
  if (first === undefined || last === undefined) return known;
  const before = known.filter(({ atMs }) => atMs < first.atMs);
  return [...before, ...told].filter(({ atMs }) => atMs >= last.atMs - FIGURES_KEPT_MS);
}

/** Stands in a time in which the agent read nothing: it was not there, or its machine slept. */
const NOTHING: Sample["figures"] = {};

/** The samples of the latest `spanMs`, with a break wherever the agent stood still. */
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
 * One sample of each step, with as many figures as one has there. Where the latest minutes were drawn more
 * finely than those before, a line would seem to grow restless then.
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

/** The figure at each sample. */
export function values(of: readonly Sample[], name: string): LineValue[] {
  return of.map(({ figures }) => (figures === NOTHING ? null : figures[name]));
}

/** How fast a counter rises, a second. */
export function rates(of: readonly Sample[], name: string): LineValue[] {
  return between(of, name, (before, after) => {
    const seconds = (after.atMs - before.atMs) / 1_000;
    return seconds <= 0 ? undefined : rise(before, after, name) / seconds;
  });
}

/** By how much one counter rose for each that another did: such as milliseconds for each answer. */
export function means(of: readonly Sample[], sum: string, count: string): LineValue[] {
  return between(of, count, (before, after) => {
    const events = rise(before, after, count);
    return events === 0 ? undefined : rise(before, after, sum) / events;
  });
}

/**
 * What a counter tells between each two samples that have it. One that fell is that of an agent that
 * began anew: nothing before it compares.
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
