// The latest batches that a backup of an atomic store has received.
//
// A holder may lack the batches that it has not answered. If the backup takes over, it therefore sends them to its own
// backup before any new batch. Otherwise the former holder's copy and the new backup's writes, which are all that is
// left if the new holder crashes during the resync, would have a gap between them.

import type { Receipt, WritesFrame } from "../model/store-frames.js";
import { sizeOf } from "../model/store-record.js";
import type { Receipts } from "./receipts.js";

/** A holder begins no batch while the records and answers that await the backup are larger, because they are on the heap. */
export const MAX_PENDING_BYTES = 16 * 1_048_576;

interface Recent {
  readonly frame: WritesFrame;
  readonly bytes: number;
}

export class RecentWrites {
  readonly #receipts: Receipts;
  #recent: Recent[] = [];

  constructor(receipts: Receipts) {
    this.#receipts = receipts;
  }

  /** Call it after the frame's receipts have been stored. */
  add(frame: WritesFrame): void {
    const { records, continues } = frame;
    if (records.length === 0 && continues !== true) return;
    this.#dropAnswered();
    this.#dropCommitted();
    if (records.length === 0) return;
    this.#recent.push({ frame, bytes: records.reduce((sum, record) => sum + sizeOf(record), 0) });
  }

  /** Returns the frames with a batch whose caller may still wait, in their order. */
  all(): readonly WritesFrame[] {
    this.#dropAnswered();
    return this.#recent.map(({ frame }) => frame);
  }

  clear(): void {
    this.#recent = [];
  }

  #dropAnswered(): void {
    const isKept = (receipt: Receipt): boolean =>
      this.#receipts.find(receipt.caller, receipt.answer.id) === receipt;
    this.#recent = this.#recent.filter(({ frame }) => frame.receipts.some(isKept));
  }

  /** The holder has begun a later batch, so it has committed all but the last `MAX_PENDING_BYTES`. */
  #dropCommitted(): void {
    let laterBytes = 0;
    const lastCommitted = this.#recent.findLastIndex(({ frame, bytes }) => {
      // Of a frame with several batches, the last one can be small.
      const batches = frame.receipts.filter(({ answer }) => answer.outcome !== "part");
      const isCommitted = laterBytes + (batches.length === 1 ? bytes : 0) > MAX_PENDING_BYTES;
      laterBytes += bytes;
      return isCommitted;
    });
    this.#recent.splice(0, lastCommitted + 1);
  }
}
