// Computes the suspicion timeout, and the number of watchers that must confirm a suspicion.

import type { NativeTiming } from "../../../base/core/timing/native-timing.js";

/**
 * Returns how many confirmations reduce the suspicion timeout to its minimum. That is half of the suspect's other
 * watchers, rounded up, and at least one.
 */
export function confirmationsNeeded(watchers: number): number {
  return Math.max(1, Math.ceil(watchers / 2));
}

/**
 * Returns the suspicion timeout, which decays logarithmically as in Lifeguard: from the maximum with no confirmations
 * to the minimum with `needed` confirmations.
 */
export function suspicionMs(
  confirmations: number,
  needed: number,
  { minSuspicionMs, maxSuspicionMs }: NativeTiming,
): number {
  const decay = Math.min(1, Math.log(confirmations + 1) / Math.log(needed + 1));
  return maxSuspicionMs - decay * (maxSuspicionMs - minSuspicionMs);
}
