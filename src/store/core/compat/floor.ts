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
 * Whether a copy that lacks the record is assumed to have had it and dropped it. `since` is the timestamp at which the
 * copy opened empty, and `floor` is the highest timestamp of any record that the copy has dropped.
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
   * Returns the timestamp to which the copy's floor (its highest dropped timestamp) rises when this record is dropped.
   * For an expired key, the result is capped at the latest stored record from library version 0.3.0. That version
   * purges expired keys much later, and a higher floor would make its unseen records count as deleted.
   */
  floorAfter({ kind, stamp }: StoreRecord): number {
    return kind === "expired" ? Math.min(stamp, this.#latestWithoutTerm) : stamp;
  }
}
