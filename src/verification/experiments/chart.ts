// A chart as data. The command line draws it.

/** An axis of a chart. */
export interface Axis {
  readonly label: string;
  readonly isLogarithmic?: boolean | undefined;
  /** Names instead of numbers: a point's number is then that of its name, and bars are drawn. */
  readonly categories?: readonly string[] | undefined;
}

/** A chart of what was measured. */
export interface Chart {
  readonly title: string;
  readonly x: Axis;
  readonly y: Axis;
  readonly series: readonly {
    readonly name: string;
    readonly points: readonly (readonly [number, number])[];
  }[];
}
