// Figures from samples: quantiles, and what a count in some runs says of a whole grid.

/** The smallest value that at least the share `q` of the values do not exceed. */
export function quantile(values: readonly number[], q: number): number | undefined {
  const sorted = [...values].sort((a, b) => a - b);
  const index = Math.max(0, Math.ceil(q * sorted.length) - 1);
  return sorted[index];
}

/** The median. */
export function median(values: readonly number[]): number | undefined {
  return quantile(values, 0.5);
}

/** The arithmetic mean; undefined for no values. */
export function mean(values: readonly number[]): number | undefined {
  if (values.length === 0) return undefined;
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}

/**
 * Scales a count from `runs` runs to `allRuns`. Of zero the rule of three says that, with 95 %
 * confidence, a run has on average fewer than 3 / `runs`; when all were run, zero is zero.
 */
export function scaleCount(count: number, runs: number, allRuns: number): number {
  if (count === 0 && runs < allRuns) return (3 / runs) * allRuns;
  return (count / runs) * allRuns;
}

/** The share of all values that are no larger than each, as the points of a curve. */
export function cumulative(values: readonly number[]): (readonly [number, number])[] {
  const sorted = [...values].sort((a, b) => a - b);
  const steps = Math.min(200, sorted.length);
  return Array.from({ length: steps }, (_, step) => {
    const index = Math.ceil(((step + 1) * sorted.length) / steps) - 1;
    return [sorted[index] ?? 0, (index + 1) / sorted.length] as const;
  });
}
