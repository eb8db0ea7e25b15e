// Compatibility with library version 0.3.0, which has no version vectors. That version decides whether a missing record
// was deleted by comparing it with the copy's floor: the highest timestamp of any record that the copy has dropped.

import type { StoreRecord } from "../model/store-record.js";
import { lastChangeOf } from "../model/store-record.js";

/**
 * The `term` (the ID of a holder's run of writes) given to records from library version 0.3.0, which has no terms. The
 * version vector's entry for it is the highest timestamp that holders of that version have dropped.
 */
export const NO_TERM = 0;

/**
 * Whether a copy that lacks the record is assumed to have dropped it. The copy opened empty at the timestamp `since`,
 * and `floor` is the highest timestamp that it has dropped.
 */
export function isBelowFloor(record: StoreRecord, since: number, floor: number): boolean {
  return record.stamp > since && lastChangeOf(record) <= floor;
}

/** Decides how far a copy's floor (the highest timestamp that it has dropped) rises when the copy drops a record. */
export class FloorRule {
  #latestWithoutTerm = 0;

  onStored(record: StoreRecord): void {
    if (record.term !== NO_TERM) return;
    this.#latestWithoutTerm = Math.max(this.#latestWithoutTerm, lastChangeOf(record));
  }

  /**
   * Returns the timestamp to which dropping this record raises the copy's floor (its highest dropped timestamp).
   * Library version 0.3.0 purges expired keys much later. So an expired key must not raise the floor above records
   * written by that version that this copy has not seen yet.
   */
  floorAfter({ kind, stamp }: StoreRecord): number {
    return kind === "expired" ? Math.min(stamp, this.#latestWithoutTerm) : stamp;
  }
}
