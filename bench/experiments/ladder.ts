// Shares an experiment's CPU budget among its runs. Cluster sizes are tried from largest to smallest, until a run
// finishes within its share of the budget. The experiment then has a result even if the largest size is too expensive
// to simulate.

import type { Budget } from "./budget.js";
import type { Waited } from "./cluster.js";

/**
 * The fraction of the remaining CPU budget that the run for one cluster size may use. The last size may use all that
 * remains.
 */
const FIRST_SHARE = 0.4;

/**
 * Runs the experiment with each cluster size in order, and stops at the first run that finishes. Returns one result for
 * each run, including the unfinished runs.
 */
export function runLadder<T extends { readonly isFinished: boolean }>(
  sizes: readonly number[],
  budget: Budget,
  run: (size: number, budget: Budget) => T,
): T[] {
  const tried: T[] = [];
  for (const [index, size] of sizes.entries()) {
    const isLast = index === sizes.length - 1;
    const result = run(size, isLast ? budget : budget.share(FIRST_SHARE));
    tried.push(result);
    if (result.isFinished) break;
  }
  return tried;
}

/** Runs the cases in sequence. Each gets a share of the remaining budget in proportion to its weight. */
export function runCases<C, T>(
  cases: readonly C[],
  budget: Budget,
  onProgress: (done: number, total: number) => void,
  run: (item: C, budget: Budget) => T,
  weightOf: (item: C) => number = () => 1,
): T[] {
  let weightLeft = cases.reduce((sum, item) => sum + weightOf(item), 0);
  return cases.map((item, index) => {
    const result = run(item, budget.share(weightOf(item) / weightLeft));
    weightLeft -= weightOf(item);
    onProgress(index + 1, cases.length);
    return result;
  });
}

/**
 * Returns the report text for an experiment run that ran out of CPU time or virtual time. `howFar` describes the run's
 * progress.
 */
export function unfinished({ cut, tookMs }: Waited, howFar: string): string {
  return `not finished: the budget of ${cut} ended it after ${inSeconds(tookMs)} of virtual time, with ${howFar}`;
}

/** Formats a duration in milliseconds as seconds, such as `1.5 s`. */
export function inSeconds(ms: number): string {
  return `${(ms / 1_000).toFixed(1)} s`;
}

/** Formats a fraction from 0 to 1 as a percentage, such as `12.5 %`. */
export function inPercent(share: number): string {
  return `${(100 * share).toFixed(1)} %`;
}
