// When a peer doubts a claim that a member is dead, although the reporter says that most watchers confirmed it.
// docs/PROTOCOL.md has the same rules under "Members that lie".

import type { MemberRecord } from "../table/member-record.js";

/** A claim that a listed member is dead, and what this peer knows itself. */
export interface DeathClaim {
  readonly record: MemberRecord;
  /** The record that we hold. */
  readonly listed: MemberRecord;
  isMemberAnswering(): boolean;
  isReporterListed(): boolean;
  isReporterOftenWrong(): boolean;
}

const DOUBTS = [
  ["nobody-forgets-the-living", ({ record }) => record.status === "forgotten"],
  ["unknown-boot", ({ record, listed }) => record.generation !== listed.generation],
  ["member-answers", (claim) => claim.isMemberAnswering()],
  ["reporter-not-listed", (claim) => !claim.isReporterListed()],
  ["reporter-often-wrong", (claim) => claim.isReporterOftenWrong()],
] as const satisfies readonly (readonly [string, (claim: DeathClaim) => boolean])[];

/** The first reason to treat the claim as a mere failure report; undefined if we believe it at once. */
export function doubtOf(claim: DeathClaim): (typeof DOUBTS)[number][0] | undefined {
  return DOUBTS.find(([, applies]) => applies(claim))?.[0];
}
