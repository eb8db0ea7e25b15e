// The members that have sent the doctor a report, and the facts about them that the set-up findings need.

import { type MemberDetail, type SetupReport, SHUTDOWN_REASON } from "gossip/internal/peer.js";
import type { StoreSummary } from "../../gen/gossip/admin/v1/admin_pb.js";

/** A member that has given a report. */
export interface ReportingMember extends Pick<MemberDetail, "address" | "info" | "reason"> {
  readonly setup: SetupReport;
}

export type Members = ReadonlyMap<string, ReportingMember>;

export function holdersOf({ holders }: StoreSummary, members: Members): ReportingMember[] {
  return holders.flatMap((address) => members.get(address) ?? []);
}

export function isAgent({ setup }: ReportingMember): boolean {
  return setup.isAgent;
}

export function isStopping({ reason }: ReportingMember): boolean {
  return reason === SHUTDOWN_REASON;
}
