// Derives the present load of each Redis command from two readings of its totals.

interface Totals {
  readonly name: string;
  readonly calls: number;
  readonly micros: number;
}

export interface CommandLoad extends Totals {
  /** Calls a second. Undefined at the first reading. */
  readonly rate?: number;
  /** The share of the primary's time, from 0 to 1. */
  readonly share?: number;
}

/** The busiest command comes first. A total falls when an agent ends, which counts as no load. */
export function loadsOf(
  now: readonly Totals[],
  before: readonly Totals[] | undefined,
  elapsedMs: number,
): CommandLoad[] {
  const loads = now.map(({ name, calls, micros }): CommandLoad => {
    if (before === undefined) return { name, calls, micros };
    const old = before.find((each) => each.name === name) ?? { calls: 0, micros: 0 };
    const rate = (1_000 * Math.max(0, calls - old.calls)) / elapsedMs;
    return {
      name,
      calls,
      micros,
      rate,
      share: Math.max(0, micros - old.micros) / 1_000 / elapsedMs,
    };
  });
  return loads.sort(
    (a, b) => (b.share ?? 0) - (a.share ?? 0) || (b.rate ?? 0) - (a.rate ?? 0) || b.calls - a.calls,
  );
}
