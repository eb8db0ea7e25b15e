// Detects growth in a metric of the soak test, by comparing its value after the warm-up with its value at the end.

import { median } from "../../../bench/support/statistics.js";

/** The samples of one metric, in time order. */
export interface Series {
  readonly name: string;
  /**
   * An absolute increase that is tolerated on top of `MAX_GROWTH`. Without this tolerance, a value near zero would
   * exceed the relative limit as soon as it rose by 1.
   */
  readonly slack: number;
  readonly values: readonly number[];
}

/** The comparison of the start and the end of one series. */
export interface Growth {
  readonly name: string;
  readonly first: number;
  readonly last: number;
  /** The relative increase from `first` to `last`. 0.05 means 5%. */
  readonly share: number;
  readonly hasGrown: boolean;
}

/** The largest relative increase that does not count as growth. */
export const MAX_GROWTH = 0.05;

/**
 * Compares the median of the first `window` values with the median of the last `window` values, so that a single
 * outlier has no effect.
 */
export function growthOf({ name, slack, values }: Series, window: number): Growth {
  if (values.length < 2 * window) throw new Error(`${name} was looked at too rarely`);
  const first = median(values.slice(0, window)) ?? 0;
  const last = median(values.slice(-window)) ?? 0;
  const share = first === last ? 0 : last / first - 1;
  return { name, first, last, share, hasGrown: last > first * (1 + MAX_GROWTH) + slack };
}
