// Compatibility with release 0.3.0, which has no terms. It decides whether a missing record was deleted by using a
// floor: the highest stamp that a copy has dropped.

import type { StoreRecord } from "../model/store-record.js";
import { lastChangeOf } from "../model/store-record.js";

/**
 * The term given to records from release 0.3.0. The mark of this term is the floor that holders of that release have
 * reached.
 */
export const NO_TERM = 0;

/** Whether a copy that opened empty at `since`, and lacks the record, is assumed to have dropped that record. */
export function isBelowFloor(record: StoreRecord, since: number, floor: number): boolean {
  return record.stamp > since && lastChangeOf(record) <= floor;
}

/** Decides how far a copy's floor rises when the copy drops a record. */
export class FloorRule {
  #latestWithoutTerm = 0;

  onStored(record: StoreRecord): void {
    if (record.term !== NO_TERM) return;
    this.#latestWithoutTerm = Math.max(this.#latestWithoutTerm, lastChangeOf(record));
  }

  /**
   * Release 0.3.0 forgets expired keys much later, so an expired key must not raise the floor above that release's
   * records that this copy has not seen.
   */
  floorAfter({ kind, stamp }: StoreRecord): number {
    return kind === "expired" ? Math.min(stamp, this.#latestWithoutTerm) : stamp;
  }
}
