// The injected source of randomness, and two helpers that use it: a random index, and backoff with jitter.

import type { BackoffRange } from "./timing/shared-timing.js";

/** A source of random numbers. Each call returns a number from 0 (inclusive) to 1 (exclusive), like `Math.random`. */
export type Random = () => number;

/** A whole number from 0 up to, but not including, `end`. */
export function randomIndex(end: number, random: Random): number {
  return Math.floor(random() * end);
}

/**
 * Returns the delay before the given attempt, counted from 1. The delay doubles with each attempt, up to the maximum.
 * If `random` is given, the delay is jittered to between 50% and 100%, so that peers that failed together do not retry
 * together.
 */
export function backoffMs(attempt: number, range: BackoffRange, random?: Random): number {
  const doublings = Math.min(attempt - 1, 30);
  const fullMs = Math.min(range.maxMs, range.baseMs * 2 ** doublings);
  return random === undefined ? fullMs : fullMs / 2 + (random() * fullMs) / 2;
}
