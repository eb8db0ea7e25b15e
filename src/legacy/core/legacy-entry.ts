// The entry of one legacy member.

import { AVAILABLE } from "../../membership/core/table/availability.js";
import type { Member, MemberStatus } from "../../membership/core/table/member.js";
import type { Claim } from "./precedence.js";

/** A member's entry in the legacy member table. Only `LegacyTable` may modify it. */
export interface MemberEntry {
  readonly address: string;
  claim: Claim;
  status: MemberStatus;
  /**
   * The highest version that we held before the member itself reported a lower one, or -1 if it never did. A relayed
   * record at or below this version may come from the member's previous process, so it is not accepted, and only
   * triggers a check.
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
