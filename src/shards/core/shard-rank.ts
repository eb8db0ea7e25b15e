// Decides which of two copies of a shard survives a conflict. The decision depends on each copy's origin: when, and
// under which conditions, the copy was first opened with empty state. The origin is passed on whenever the shard moves,
// so both holders reach the same decision.

import type { Candidacy, Claim } from "./shard-entries.js";

/** One of two conflicting copies of a shard: its holder's claim, and whether that holder has stalled. */
export interface Copy {
  readonly claim: Claim;
  readonly holder: Pick<Candidacy, "isStalled"> | undefined;
}

/**
 * Decides a conflict between two copies of a shard. Returns a positive number if `a` wins, a negative number if `b`
 * wins, and 0 for a tie.
 *
 * A conflict arises when a member opens the shard with empty state while an older copy still exists. A copy that failed
 * to open loses. Otherwise the newer copy wins only if that takeover was justified: the older copy's holder had
 * stalled, or was on the smaller side of a split. A member that started alone therefore loses to the cluster that it
 * failed to find.
 */
export function compareCopies(a: Copy, b: Copy): number {
  const [first, second] = [a.claim.origin, b.claim.origin];
  if (first === undefined || second === undefined) return 0;
  const hasFailed = ({ claim }: Copy): number => Number(claim.state === "failed");
  if (hasFailed(a) !== hasFailed(b)) return hasFailed(b) - hasFailed(a);
  if (first.atMs === second.atMs) return Number(first.isMajority) - Number(second.isMajority);
  if (first.atMs < second.atMs) return -compareCopies(b, a);
  return first.isMajority || b.holder?.isStalled === true ? 1 : -1;
}
