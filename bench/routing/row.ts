// One figure of the benchmark of routing.

/** What was measured, and its goal. */
export interface Row {
  readonly what: string;
  readonly ours: number;
  readonly unit?: "ms" | "µs";
  readonly atMost?: number;
}
