// Release 0.3.0 has no terms. Its records and copies are judged by a floor: the highest stamp that a copy has dropped.

import type { StoreRecord } from "../model/store-record.js";
import { lastChangeOf } from "../model/store-record.js";

/** The term of a record from that release. Its mark is the floor that holders of that release have reached. */
export const NO_TERM = 0;

/** Whether a copy that opened empty at `since`, and lacks the record, counts as having dropped it. */
export function isBelowFloor(record: StoreRecord, since: number, floor: number): boolean {
  return record.stamp > since && lastChangeOf(record) <= floor;
}

/** Decides how far the records that one copy drops raise its floor. */
export class FloorRule {
  #latestWithoutTerm = 0;

  onStored(record: StoreRecord): void {
    if (record.term !== NO_TERM) return;
    this.#latestWithoutTerm = Math.max(this.#latestWithoutTerm, lastChangeOf(record));
  }

  /** That release forgets expired keys much later, so they must not raise the floor above its unseen records. */
  floorAfter({ kind, stamp }: StoreRecord): number {
    return kind === "expired" ? Math.min(stamp, this.#latestWithoutTerm) : stamp;
  }
}
