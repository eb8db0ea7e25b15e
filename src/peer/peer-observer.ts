// An observer that sees each step of a peer at once, before the application does. The simulator's checkers use
// it.

import type { PeerInfo } from "../core/base/record.js";
import type { RecordChange } from "../core/legacy/legacy-table.js";
import type { HistoryStep } from "../core/membership/history.js";
import type { MemberEvent } from "../core/membership/member.js";
import type { TableChange } from "../core/membership/membership-table.js";

/** Told of what a peer does, in order, while it does it. */
export interface PeerObserver {
  /** A record that is held by the legacy protocol changed. */
  onRecordChange(change: RecordChange): void;
  /** A record that is held by the native protocol changed, its own included. */
  onTableChange(change: TableChange): void;
  /** Something happened between it and that member. */
  onHistoryStep(address: string, step: HistoryStep): void;
  /** Its application is about to be told this. */
  onMemberEvent(event: MemberEvent): void;
  /** Its application wrote this. */
  onInfoWritten(info: PeerInfo): void;
}
