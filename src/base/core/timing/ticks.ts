// Aligns periodic work to multiples of its period, so that an idle process wakes up once for all of it.

/** The first multiple of the period after `now`. */
export function nextTickMs(now: number, periodMs: number): number {
  return (Math.floor(now / periodMs) + 1) * periodMs;
}
