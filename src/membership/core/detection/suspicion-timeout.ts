// How long a member is suspected, and how many of its watchers have to confirm that.

import type { NativeTiming } from "../../../base/core/native-timing.js";

/** The confirmations that settle a suspicion: half of the other watchers, rounded up, and at least one. */
export function confirmationsNeeded(watchers: number): number {
  return Math.max(1, Math.ceil(watchers / 2));
}

/**
 * How long a member is suspected, by Lifeguard's decay: from the maximum without a confirmation
 * down to the minimum with as many as needed.
 */
export function suspicionMs(
  confirmations: number,
  needed: number,
  { minSuspicionMs, maxSuspicionMs }: NativeTiming,
): number {
  const decay = Math.min(1, Math.log(confirmations + 1) / Math.log(needed + 1));
  return maxSuspicionMs - decay * (maxSuspicionMs - minSuspicionMs);
}
