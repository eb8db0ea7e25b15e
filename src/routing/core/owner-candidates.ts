// Decides which members own keys. The result depends only on the member list, so peers with the same list agree.

import type { Member } from "../../membership/core/table/member.js";
import { withoutDegraded } from "./degraded-members.js";
import type { OwnerCandidate } from "./owner-set.js";
import { isTakingWork, workingMembers } from "./working-members.js";

const MAX_WEIGHT = 1_000_000;

/** The inputs beside the members. */
export interface CandidateRules {
  readonly isPicked: (member: Member) => boolean;
  /** No member owns a key while fewer than this many take work. */
  readonly minMembers: number;
  /** A member of a release without `ownerId` and `ownsKeys` is live. It refuses requests unless we follow its rules. */
  readonly hasOlderMember: boolean;
}

/** The candidates among the live members that can serve requests. */
export function ownerCandidates(
  members: readonly Member[],
  { isPicked, minMembers, hasOlderMember }: CandidateRules,
): readonly OwnerCandidate[] {
  if (hasOlderMember) {
    const working = members.filter(isTakingWork);
    const picked = working.length < minMembers ? [] : withoutDegraded(working.filter(isPicked));
    return picked.map((member) => ({ address: member.address, weight: weightOf(member) }));
  }
  if (!hasMinMembers(members, minMembers)) return [];
  return withoutDegraded(workingMembers(willing(members.filter(isPicked)))).map(candidateOf);
}

/** Whether enough members take work. Members that only look do not count beside applications. */
export function hasMinMembers(members: readonly Member[], minMembers: number): boolean {
  return workingMembers(willing(members)).length >= minMembers;
}

/** Whether the member is an application that takes work, and not an observer. */
export function isWorker(member: Member): boolean {
  return member.ownsKeys === undefined && isTakingWork(member) && weightOf(member) > 0;
}

/** Whether every member except `own` is an observer that never owns keys, such as the development agent. */
export function areOthersObservers(members: ReadonlyMap<string, Member>, own: string): boolean {
  return [...members.values()].every(
    ({ address, ownsKeys }) => address === own || ownsKeys === "never",
  );
}

function candidateOf(member: Member): OwnerCandidate {
  return { address: member.address, id: member.ownerId, weight: weightOf(member) };
}

/** An application that is not ready still keeps the `auto` members out: requests wait for it rather than fail there. */
function willing(members: readonly Member[]): readonly Member[] {
  const hasApplication = members.some((each) => each.ownsKeys === undefined && weightOf(each) > 0);
  return members.filter(
    ({ ownsKeys }) => ownsKeys === undefined || (ownsKeys === "auto" && !hasApplication),
  );
}

/** The metadata `weight`, clamped; 1 if it is missing, negative or not a number. */
export function weightOf({ info }: Pick<Member, "info">): number {
  const weight = info.metadata?.["weight"];
  const number = typeof weight === "string" && weight.trim() !== "" ? Number(weight) : Number.NaN;
  if (number === 0) return 0;
  return number > 0 && number < Number.POSITIVE_INFINITY
    ? Math.min(MAX_WEIGHT, Math.max(1 / MAX_WEIGHT, number))
    : 1;
}
