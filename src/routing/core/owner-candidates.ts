// Decides which members own keys. The result depends only on the member list and the `CandidateRules`, so peers with
// the same list and rules agree.

import type { Member } from "../../membership/core/table/member.js";
import { withoutDegraded } from "./degraded-members.js";
import type { OwnerCandidate } from "./owner-set.js";
import { isTakingWork, workingMembers } from "./working-members.js";

const MAX_WEIGHT = 1_000_000;

/** The inputs, other than the member list, that decide which members may own keys. */
export interface CandidateRules {
  readonly isPicked: (member: Member) => boolean;
  /** The minimum number of members that must be accepting work. With fewer, no key has an owner. */
  readonly minMembers: number;
}

/** Returns the members that may own keys. `members` are the live members that are not legacy peers. */
export function ownerCandidates(
  members: readonly Member[],
  { isPicked, minMembers }: CandidateRules,
): readonly OwnerCandidate[] {
  if (!hasMinMembers(members, minMembers)) return [];
  return withoutDegraded(workingMembers(eligibleOwners(members.filter(isPicked)))).map(candidateOf);
}

/**
 * Whether at least `minMembers` members are accepting work. Members with `ownsKeys: "never"` do not count. Members with
 * `ownsKeys: "auto"`, such as agents, count only if no ordinary application member has a weight above 0.
 */
export function hasMinMembers(members: readonly Member[], minMembers: number): boolean {
  return workingMembers(eligibleOwners(members)).length >= minMembers;
}

/**
 * Whether the member is an ordinary application member (one that announces no `ownsKeys` restriction), is accepting
 * work, and has a weight above 0.
 */
export function isWorker(member: Member): boolean {
  return member.ownsKeys === undefined && isTakingWork(member) && weightOf(member) > 0;
}

/** Whether every member except `own` is an observer that never owns keys, such as the development agent. */
export function areOthersObservers(members: ReadonlyMap<string, Member>, own: string): boolean {
  return members.values().every(({ address, ownsKeys }) => address === own || ownsKeys === "never");
}

function candidateOf(member: Member): OwnerCandidate {
  return { address: member.address, id: member.ownerId, weight: weightOf(member) };
}

/**
 * Returns the members whose `ownsKeys` setting lets them own keys. Members with `auto`, such as agents, are excluded if
 * any ordinary application member has a weight above 0, even if that member is not ready. Requests then wait for the
 * application, instead of failing at a member without handlers.
 */
function eligibleOwners(members: readonly Member[]): readonly Member[] {
  const hasApplication = members.some((each) => each.ownsKeys === undefined && weightOf(each) > 0);
  return members.filter(
    ({ ownsKeys }) => ownsKeys === undefined || (ownsKeys === "auto" && !hasApplication),
  );
}

/**
 * Returns the member's `weight` metadata. A positive weight is clamped to the allowed range. Returns 1 if the weight is
 * missing, negative or not a finite number.
 */
export function weightOf({ info }: Pick<Member, "info">): number {
  const weight = info.metadata?.["weight"];
  const number = typeof weight === "string" && weight.trim() !== "" ? Number(weight) : Number.NaN;
  if (number === 0) return 0;
  return number > 0 && number < Number.POSITIVE_INFINITY
    ? Math.min(MAX_WEIGHT, Math.max(1 / MAX_WEIGHT, number))
    : 1;
}
