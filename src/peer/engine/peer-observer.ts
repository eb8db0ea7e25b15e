// An observer that sees a peer's internal state changes and events synchronously, before the application does. The
// simulator's checkers use it.

import type { PeerInfo } from "../../base/core/members/record.js";
import type { RecordChange } from "../../legacy/core/legacy-table.js";
import type { HistoryStep } from "../../membership/core/table/history.js";
import type { MemberEvent } from "../../membership/core/table/member.js";
import type { TableChange } from "../../membership/core/table/membership-table.js";

/** Receives a peer's internal state changes and events, synchronously and in order. */
export interface PeerObserver {
  /** Called when a record changes in the member table of the legacy protocol. */
  onRecordChange(change: RecordChange): void;
  /** Called when a record changes in the member table of the native protocol. It may be the peer's own record. */
  onTableChange(change: TableChange): void;
  /** Called when an event, such as a missed probe, is added to this peer's history of a member. */
  onHistoryStep(address: string, step: HistoryStep): void;
  /** Called just before the application receives this member event. */
  onMemberEvent(event: MemberEvent): void;
  /** Called when the application has set the peer's name and metadata. */
  onInfoWritten(info: PeerInfo): void;
}
