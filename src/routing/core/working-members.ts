// Decides which members are given work, based on the phase and health that they announce.

import type { Availability } from "../../membership/core/table/availability.js";

/** The health reason that the detector's worker thread announces while the application's thread is blocked. */
export const BLOCKED_REASON = "its event loop is blocked";
/** The reason that a peer announces when it cordons itself (stops taking work) at the start of a graceful shutdown. */
export const SHUTDOWN_REASON = "it shuts down";
/** How long a member goes on serving after a shutdown has cordoned it, unless `noticeMs` is set. */
export const DEFAULT_NOTICE_MS = 1_000;

/**
 * Whether a member announces that it takes work. Failures that its callers have reported (the health `degraded`) are
 * not considered.
 */
export function isTakingWork({ phase, health }: Availability): boolean {
  return phase === "ready" && health !== "not-serving";
}

/**
 * Returns the members that take work. If members with a blocked event loop outnumber them, the blocked members are
 * included too: the whole cluster is then busy, and the remaining members would be overloaded.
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
