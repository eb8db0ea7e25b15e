// Keeps all that a peer derives from its table in step with it.

import type { FormerMembers } from "../discovery/former-members.js";
import type { MemberRecord } from "./member-record.js";
import { isMember } from "./member-views.js";
import type { TableChange } from "./membership-table.js";
import type { PeerStatistics } from "./peer-statistics.js";
import type { WallClock } from "./wall-clock.js";

/** What {@link noteChange} updates. */
export interface TableChangesContext {
  readonly former: FormerMembers;
  readonly peerStatistics: PeerStatistics;
  readonly wallClock: WallClock;
}

/** Updates a member's statistics, and its place among the former members. */
export function noteChange(context: TableChangesContext, change: TableChange, now: number): void {
  const { address, before, after } = change;
  if (after !== undefined) context.former.delete(address);
  else if (before !== undefined) onForgotten(context, before, now);
  context.peerStatistics.onChange(address, isMember(before), isMember(after), now);
}

/** We keep dialling a failed member that once answered us until it expires, however many others are dead. */
function onForgotten(context: TableChangesContext, record: MemberRecord, now: number): void {
  const { address, status, expiresAt } = record;
  const remainingMs = context.wallClock.untilMinuteMs(expiresAt, now);
  const hasAnswered = context.peerStatistics.of(address).roundTripMs !== undefined;
  if (status === "failed" && remainingMs > 0 && hasAnswered)
    context.former.add({ address, remainingMs }, now);
}
