// The members that have sent the doctor a report, and the facts about them that the set-up findings need.

import { type MemberDetail, type SetupReport, SHUTDOWN_REASON } from "gossip/internal/peer.js";
import type { StoreSummary } from "../../gen/gossip/admin/v1/admin_pb.js";

/** A member that has given a report. Releases up to 0.8.0 report no set-up. */
export interface ReportingMember
  extends Pick<MemberDetail, "address" | "info" | "ownsKeys" | "reason"> {
  readonly setup: SetupReport | undefined;
}

export type Members = ReadonlyMap<string, ReportingMember>;

export function holdersOf({ holders }: StoreSummary, members: Members): ReportingMember[] {
  return holders.flatMap((address) => members.get(address) ?? []);
}

export function isAgent({ setup, ownsKeys }: ReportingMember): boolean {
  // Releases up to 0.8.0 report no set-up. Recognise their agents by `ownsKeys: "auto"`, which only agents default to.
  return setup?.isAgent ?? ownsKeys === "auto";
}

export function isStopping({ reason }: ReportingMember): boolean {
  return reason === SHUTDOWN_REASON;
}
