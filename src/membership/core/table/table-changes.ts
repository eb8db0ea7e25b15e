// Updates the per-member statistics and the set of former members whenever the membership table changes.

import type { FormerMembers } from "../discovery/former-members.js";
import type { MemberRecord } from "./member-record.js";
import { isMember } from "./member-views.js";
import type { TableChange } from "./membership-table.js";
import { isOneOff } from "./one-off.js";
import type { PeerStatistics } from "./peer-statistics.js";
import type { WallClock } from "./wall-clock.js";

/** The state that {@link noteChange} updates. */
export interface TableChangesContext {
  readonly former: FormerMembers;
  readonly peerStatistics: PeerStatistics;
  readonly wallClock: WallClock;
}

/**
 * Handles a change of the membership table: updates the member's statistics and the set of former members. Former
 * members are addresses that we keep dialling although they are not in the table.
 */
export function noteChange(context: TableChangesContext, change: TableChange, now: number): void {
  const { address, before, after } = change;
  if (after !== undefined) context.former.delete(address);
  else if (before !== undefined) onForgotten(context, before, now);
  context.peerStatistics.onChange(address, isMember(before), isMember(after), now);
}

/**
 * Called when a record is evicted from the table. If the member had failed and has ever answered us, adds it to the
 * former members. We then keep dialling it until its tombstone would have expired, however many other members are dead.
 */
function onForgotten(context: TableChangesContext, record: MemberRecord, now: number): void {
  const { address, status, expiresAt } = record;
  const remainingMs = context.wallClock.untilMinuteMs(expiresAt, now);
  const hasAnswered = context.peerStatistics.of(address).roundTripMs !== undefined;
  if (status === "failed" && remainingMs > 0 && hasAnswered && !isOneOff(record))
    context.former.add({ address, remainingMs }, now);
}
