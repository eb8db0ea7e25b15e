// An observer that sees a peer's internal state changes and events synchronously, before the application does. The
// simulator's checkers use it.

import type { PeerInfo } from "../../base/core/members/record.js";
import type { RecordChange } from "../../legacy/core/legacy-table.js";
import type { HistoryStep } from "../../membership/core/table/history.js";
import type { MemberEvent } from "../../membership/core/table/member.js";
import type { TableChange } from "../../membership/core/table/membership-table.js";

/** Receives a peer's internal state changes and events, synchronously and in order. */
export interface PeerObserver {
  /** A record in the legacy table changed. */
  onRecordChange(change: RecordChange): void;
  /** A record in the native table changed, possibly the peer's own. */
  onTableChange(change: TableChange): void;
  /** An event, such as a missed probe, was added to this peer's history of a member. */
  onHistoryStep(address: string, step: HistoryStep): void;
  /** The application is about to receive this event. */
  onMemberEvent(event: MemberEvent): void;
  /** The application has set this name and metadata for the peer. */
  onInfoWritten(info: PeerInfo): void;
}
