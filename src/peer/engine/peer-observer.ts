// An observer that sees each step of a peer synchronously, before the application does. The simulator's checkers use
// it.

import type { PeerInfo } from "../../base/core/members/record.js";
import type { RecordChange } from "../../legacy/core/legacy-table.js";
import type { HistoryStep } from "../../membership/core/table/history.js";
import type { MemberEvent } from "../../membership/core/table/member.js";
import type { TableChange } from "../../membership/core/table/membership-table.js";

/** Receives each step of a peer, synchronously and in order. */
export interface PeerObserver {
  /** A record in the legacy table changed. */
  onRecordChange(change: RecordChange): void;
  /** A record in the native table changed, possibly the peer's own. */
  onTableChange(change: TableChange): void;
  /** A step was added to a member's history. */
  onHistoryStep(address: string, step: HistoryStep): void;
  /** The application is about to receive this event. */
  onMemberEvent(event: MemberEvent): void;
  /** The application wrote this info. */
  onInfoWritten(info: PeerInfo): void;
}
