// Periodic work runs at the multiples of its period, so that all of it shares the wake-ups of an idle process.

/** The first multiple of the period after `now`. */
export function nextTickMs(now: number, periodMs: number): number {
  return (Math.floor(now / periodMs) + 1) * periodMs;
}
