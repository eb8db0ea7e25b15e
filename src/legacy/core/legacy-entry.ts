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
   * Set when the member reports a lower version than we had stored, as after a restart: the highest version that we had
   * stored until then, or -1 if this never happened. A relayed record at or below this version may come from the
   * member's previous process. Such a record is not accepted, and only makes us dial the member to fetch its record.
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
