// Which members get work, by what they announce about themselves.

import type { Availability } from "../../membership/core/table/availability.js";

/** The reason that a worker announces while its application's thread is blocked. */
export const BLOCKED_REASON = "its event loop is blocked";
/** The reason for the cordon that precedes a leave. */
export const SHUTDOWN_REASON = "it shuts down";

/** Whether a member announces that it takes work, whatever its callers report. */
export function isTakingWork({ phase, health }: Availability): boolean {
  return phase === "ready" && health !== "not-serving";
}

/**
 * The members that take work. If most are out only for a blocked event loop, those work too: the whole cluster
 * is busy, and the rest would break under the load.
 */
export function workingMembers<Member extends Availability>(
  members: readonly Member[],
): readonly Member[] {
  const working = members.filter(isTakingWork);
  const withBlocked = members.filter((member) => isTakingWork(member) || isBlocked(member));
  return 2 * working.length >= withBlocked.length ? working : withBlocked;
}

function isBlocked({ phase, reason }: Availability): boolean {
  return phase === "ready" && reason === BLOCKED_REASON;
}
