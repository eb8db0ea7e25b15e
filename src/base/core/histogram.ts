// A histogram of durations with fixed buckets, so that its cost does not grow with the number of samples.

/** A snapshot of a histogram of durations. */
export interface HistogramFigures {
  /**
   * The inclusive upper bounds of the buckets in milliseconds, in ascending order. One further bucket counts all larger
   * values.
   */
  readonly boundsMs: readonly number[];
  /** The count of each bucket (not cumulative). It has one more entry than `boundsMs`. */
  readonly counts: readonly number[];
  /** The sum of all recorded durations, in milliseconds. */
  readonly sumMs: number;
  /** The number of recorded durations. */
  readonly count: number;
}

/** Bucket bounds for durations from a fraction of a millisecond to several seconds. */
const DURATION_BOUNDS_MS: readonly number[] = [
  0.25, 0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000, 10_000,
];

/** A histogram that counts durations in fixed buckets. */
export class Histogram {
  readonly #boundsMs: readonly number[];
  readonly #counts: number[];
  #sumMs = 0;
  #count = 0;

  constructor(boundsMs = DURATION_BOUNDS_MS) {
    this.#boundsMs = boundsMs;
    this.#counts = new Array<number>(boundsMs.length + 1).fill(0);
  }

  add(durationMs: number): void {
    const bounds = this.#boundsMs;
    let bucket = 0;
    while (bucket < bounds.length && durationMs > (bounds[bucket] ?? 0)) bucket += 1;
    this.#counts[bucket] = (this.#counts[bucket] ?? 0) + 1;
    this.#sumMs += durationMs;
    this.#count += 1;
  }

  /** A snapshot of the current counts. */
  get figures(): HistogramFigures {
    return {
      boundsMs: this.#boundsMs,
      counts: [...this.#counts],
      sumMs: this.#sumMs,
      count: this.#count,
    };
  }
}

/** Merges the snapshots of two histograms that have the same bucket bounds. */
export function mergeHistograms(a: HistogramFigures, b: HistogramFigures): HistogramFigures {
  return {
    boundsMs: a.boundsMs,
    counts: a.counts.map((count, bucket) => count + (b.counts[bucket] ?? 0)),
    sumMs: a.sumMs + b.sumMs,
    count: a.count + b.count,
  };
}
