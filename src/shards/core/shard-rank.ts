// Which of two copies of a shard survives a conflict. A copy's rank is fixed when it opens empty, and travels with
// it in every move, so both holders reach the same result.

import type { Candidacy, Claim } from "./shard-entries.js";

/** One of two rivals. */
export interface Copy {
  readonly claim: Claim;
  readonly holder: Pick<Candidacy, "isStalled"> | undefined;
}

/**
 * Positive if `a` wins, negative if `b` wins, and 0 if their ranks do not decide.
 *
 * The newer copy opened empty beside the older one. It wins only if it rightly took over: the older holder stalled,
 * or was on the smaller side of a split. So a member that began alone loses to the cluster that it overlooked.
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
