// Statistics of samples: quantiles, means, and the extrapolation of a count from a sample of runs to all runs of an
// experiment.

/** The smallest value that at least the share `q` of the values do not exceed. */
export function quantile(values: readonly number[], q: number): number | undefined {
  const sorted = [...values].sort((a, b) => a - b);
  const index = Math.max(0, Math.ceil(q * sorted.length) - 1);
  return sorted[index];
}

export function median(values: readonly number[]): number | undefined {
  return quantile(values, 0.5);
}

/** The arithmetic mean; undefined for no values. */
export function mean(values: readonly number[]): number | undefined {
  if (values.length === 0) return undefined;
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}

/**
 * Extrapolates a count from `runs` runs to `allRuns`. If the count is zero and only a sample was run, returns an upper
 * bound by the rule of three: with 95 % confidence, the mean per run is below 3 / `runs`.
 */
export function scaleCount(count: number, runs: number, allRuns: number): number {
  if (count === 0 && runs < allRuns) return (3 / runs) * allRuns;
  return (count / runs) * allRuns;
}

/** Returns up to 200 points of the values' cumulative distribution function. */
export function cumulative(values: readonly number[]): (readonly [number, number])[] {
  const sorted = [...values].sort((a, b) => a - b);
  const steps = Math.min(200, sorted.length);
  return Array.from({ length: steps }, (_, step) => {
    const index = Math.ceil(((step + 1) * sorted.length) / steps) - 1;
    return [sorted[index] ?? 0, (index + 1) / sorted.length] as const;
  });
}
