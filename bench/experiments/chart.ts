// The data types that describe an experiment's chart.

/** An axis of a chart. */
export interface Axis {
  readonly label: string;
  readonly isLogarithmic?: boolean | undefined;
  /**
   * Labels to show instead of numbers. A point's value on this axis is then an index into this list, and the chart is
   * drawn with bars.
   */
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
