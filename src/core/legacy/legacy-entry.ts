// What a peer holds of one member that speaks the legacy protocol.

import { AVAILABLE } from "../membership/availability.js";
import type { Member, MemberStatus } from "../membership/member.js";
import type { Claim } from "./precedence.js";

/** An entry of the member table; only the table changes it. */
export interface MemberEntry {
  readonly address: string;
  claim: Claim;
  status: MemberStatus;
  /**
   * After a first-hand fall: the highest version held before it. What is relayed at or below it may
   * be of the boot before, and is only a reason to ask the member itself. -1 when there was no fall.
   */
  ceiling: number;
  /** It is said to have left, and has not been asked yet. */
  saidToLeave: boolean;
  /** When it failed or left. */
  deadAtMs: number;
}

/** An entry of a live member. */
export function newEntry(address: string, claim: Claim): MemberEntry {
  return { address, claim, status: "live", ceiling: -1, saidToLeave: false, deadAtMs: 0 };
}

/** As applications see it. */
export function legacyMemberOf(entry: MemberEntry): Member {
  const { name, version } = entry.claim.record;
  return { address: entry.address, info: { name }, status: entry.status, ...AVAILABLE, version };
}
