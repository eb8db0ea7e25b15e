// Decides which of two copies of a shard survives a conflict. The decision uses the time and conditions under which
// each copy was first opened with empty state. That record moves with the shard, so both holders reach the same result.

import type { Candidacy, Claim } from "./shard-entries.js";

/** One of two conflicting copies of a shard: its holder's claim, and whether that holder has stalled. */
export interface Copy {
  readonly claim: Claim;
  readonly holder: Pick<Candidacy, "isStalled"> | undefined;
}

/**
 * Returns a positive number if `a` wins, a negative number if `b` wins, and 0 for a tie.
 *
 * The newer copy was opened empty while the older one still existed. It wins only if that takeover was justified: the
 * older holder had stalled, or was on the smaller side of a split. A member that started alone therefore loses to the
 * cluster that it failed to find.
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
