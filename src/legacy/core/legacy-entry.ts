// The entry that the legacy protocol's member table stores for one member.

import { AVAILABLE } from "../../membership/core/table/availability.js";
import type { Member, MemberStatus } from "../../membership/core/table/member.js";
import type { Claim } from "./precedence.js";

/** A member's entry in the legacy member table. Only `LegacyTable` may modify it. */
export interface MemberEntry {
  readonly address: string;
  claim: Claim;
  status: MemberStatus;
  /**
   * The version at or below which relayed records about this member are distrusted, or -1 for none. It is set to the
   * highest version that we had stored when the member reports a lower version, as after a restart. A relayed record at
   * or below the ceiling may come from the member's previous process, so we dial the member to fetch its record instead
   * of accepting the relayed one.
   */
  ceiling: number;
  /** True if another peer has reported that the member left, and the member has not refuted that report. */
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
