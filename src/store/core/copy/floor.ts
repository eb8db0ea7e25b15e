// The files of release 0.3.0 have no terms and no version vectors. Whether a copy has deleted such a record is decided
// by comparing the record with the copy's floor: the highest timestamp of any record that the copy has dropped.

import type { StoreRecord } from "../model/store-record.js";
import { lastChangeOf } from "../model/store-record.js";

/**
 * The `term` of records that were written by release 0.3.0, which has no terms. A term is the ID of one uninterrupted
 * run of writes by a holder. For this term, the version vector stores the highest timestamp that holders running 0.3.0
 * have dropped.
 */
export const NO_TERM = 0;

/**
 * Whether a shard copy that lacks this record is assumed to have dropped it, rather than never received it. `since` is
 * the timestamp at which the copy was created empty. `floor` is the highest timestamp of any record that the copy has
 * dropped.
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
   *
   * For an expired key, the result is at most the timestamp of the newest stored record that was written by release
   * 0.3.0. That release purges expired keys much later. With a higher floor, its records that this copy has not
   * received yet would count as deleted.
   */
  floorAfter({ kind, stamp }: StoreRecord): number {
    return kind === "expired" ? Math.min(stamp, this.#latestWithoutTerm) : stamp;
  }
}
