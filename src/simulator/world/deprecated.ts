// Deprecated names from earlier releases of the simulator, kept for compatibility.

import type { RecordChange as CurrentRecordChange } from "../../legacy/core/legacy-table.js";
import type {
  MemberRecord as CurrentRecord,
  RecordStatus,
} from "../../membership/core/table/member-record.js";
import type { TableChange } from "../../membership/core/table/membership-table.js";
import type { Costs as CurrentCosts } from "./costs.js";

/** @deprecated Use {@link RecordStatus}. */
export type Verdict = RecordStatus;

/** A member's record in the native membership protocol. */
export interface MemberRecord extends CurrentRecord {
  /** @deprecated Use `status`. This field is set only on the records of a {@link RosterChange}. */
  readonly verdict?: RecordStatus;
}

/** @deprecated Use {@link TableChange}. */
export interface RosterChange extends TableChange {
  readonly before: (MemberRecord & { readonly verdict: RecordStatus }) | undefined;
  readonly after: (MemberRecord & { readonly verdict: RecordStatus }) | undefined;
}

/** A change to one member's record, as reported to checkers. A record is undefined if the member is not live. */
export interface RecordChange extends CurrentRecordChange {
  /** @deprecated Use `wasDead`. */
  readonly wasGone: boolean;
}

/** The CPU time and bytes that each operation of the real transport costs one side of a connection. */
export interface Costs extends Omit<CurrentCosts, "portProbeMs"> {
  /**
   * CPU time, on each side, of a port probe: a connection that is opened and closed without sending data. Default: as
   * measured.
   */
  readonly portProbeMs?: number;
  /** @deprecated Use `portProbeMs`. */
  readonly knockMs?: number;
}

/** Converts a table change to the argument of the deprecated `onRosterChange` callback. */
export function rosterChangeOf(change: TableChange): RosterChange {
  const { before, after } = change;
  return {
    ...change,
    before: before && { ...before, verdict: before.status },
    after: after && { ...after, verdict: after.status },
  };
}

/** Adds the deprecated `wasGone` field to a change, for the `onRecordChange` callback. */
export function withWasGone(change: CurrentRecordChange): RecordChange {
  return { ...change, wasGone: change.wasDead };
}

/** Maps deprecated cost names to the current names, and fills in missing costs from `measured`. */
export function resolveCosts(given: Costs | undefined, measured: CurrentCosts): CurrentCosts {
  const portProbeMs = given?.portProbeMs ?? given?.knockMs ?? measured.portProbeMs;
  return { ...measured, ...given, portProbeMs };
}
