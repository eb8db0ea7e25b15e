// The entry of one legacy member.

import { AVAILABLE } from "../../membership/core/table/availability.js";
import type { Member, MemberStatus } from "../../membership/core/table/member.js";
import type { Claim } from "./precedence.js";

/** Only the table changes an entry. */
export interface MemberEntry {
  readonly address: string;
  claim: Claim;
  status: MemberStatus;
  /**
   * The highest version held before the member itself reported a lower one; -1 if it never did. A relayed record at or
   * below the ceiling may be from the previous boot, so it only triggers a check.
   */
  ceiling: number;
  /** A relayed record says that the member left, and the member has not refuted that. */
  saidToLeave: boolean;
  /** When the member failed or left. */
  deadAtMs: number;
}

export function newEntry(address: string, claim: Claim): MemberEntry {
  return { address, claim, status: "live", ceiling: -1, saidToLeave: false, deadAtMs: 0 };
}

export function legacyMemberOf(entry: MemberEntry): Member {
  const { name, version } = entry.claim.record;
  return { address: entry.address, info: { name }, status: entry.status, ...AVAILABLE, version };
}
