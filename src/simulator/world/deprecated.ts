// The names that earlier releases of the simulator used. All other code uses the current names only.

import type { RecordChange as CurrentRecordChange } from "../../legacy/core/legacy-table.js";
import type {
  MemberRecord as CurrentRecord,
  RecordStatus,
} from "../../membership/core/table/member-record.js";
import type { TableChange } from "../../membership/core/table/membership-table.js";
import type { Costs as CurrentCosts } from "./costs.js";

/** @deprecated Use {@link RecordStatus}. */
export type Verdict = RecordStatus;

/** A record of the native protocol. */
export interface MemberRecord extends CurrentRecord {
  /** @deprecated Use `status`. Only the records of a {@link RosterChange} have it. */
  readonly verdict?: RecordStatus;
}

/** @deprecated Use {@link TableChange}. */
export interface RosterChange extends TableChange {
  readonly before: (MemberRecord & { readonly verdict: RecordStatus }) | undefined;
  readonly after: (MemberRecord & { readonly verdict: RecordStatus }) | undefined;
}

/** A change of one member's record, for checkers. A record that is not live is undefined. */
export interface RecordChange extends CurrentRecordChange {
  /** @deprecated Use `wasDead`. */
  readonly wasGone: boolean;
}

/** CPU time and bytes of the real transport, for one side of each. */
export interface Costs extends Omit<CurrentCosts, "portProbeMs"> {
  /** CPU of one side of a connection that is opened and closed without sending data. Default: as measured. */
  readonly portProbeMs?: number;
  /** @deprecated Use `portProbeMs`. */
  readonly knockMs?: number;
}

/** What `onRosterChange` is called with. */
export function rosterChangeOf(change: TableChange): RosterChange {
  const { before, after } = change;
  return {
    ...change,
    before: before && { ...before, verdict: before.status },
    after: after && { ...after, verdict: after.status },
  };
}

/** What `onRecordChange` is called with. */
export function withWasGone(change: CurrentRecordChange): RecordChange {
  return { ...change, wasGone: change.wasDead };
}

/** The given costs under their current names, and `measured` for those that are missing. */
export function resolveCosts(given: Costs | undefined, measured: CurrentCosts): CurrentCosts {
  const portProbeMs = given?.portProbeMs ?? given?.knockMs ?? measured.portProbeMs;
  return { ...measured, ...given, portProbeMs };
}
