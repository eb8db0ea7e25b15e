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
   * The highest version that the member's previous process may have used, or -1 for none. When the member reports a
   * lower version than we have stored, as after a restart, this field is set to the highest stored version. A record
   * that another peer relays may be stale if its version is at or below this ceiling. We then dial the member to fetch
   * its record instead.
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
