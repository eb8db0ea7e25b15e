// The latest batches that a backup of an atomic store has received.
//
// A holder may lack the batches that it has not answered. If the backup takes over, it therefore sends them to its own
// backup before any new batch. Otherwise the former holder's copy and the new backup's writes, which are all that is
// left if the new holder crashes during the resync, would have a gap between them.

import type { Receipt, WritesFrame } from "../model/store-frames.js";
import type { Receipts } from "./receipts.js";

export class RecentWrites {
  readonly #receipts: Receipts;
  #frames: WritesFrame[] = [];

  constructor(receipts: Receipts) {
    this.#receipts = receipts;
  }

  /** Call it after the frame's receipts have been stored. */
  add(frame: WritesFrame): void {
    if (frame.records.length > 0) this.#frames = [...this.all(), frame];
  }

  /** Returns the frames with a batch whose caller may still wait, in their order. */
  all(): readonly WritesFrame[] {
    const isKept = (receipt: Receipt): boolean =>
      this.#receipts.find(receipt.caller, receipt.answer.id) === receipt;
    this.#frames = this.#frames.filter(({ receipts }) => receipts.some(isKept));
    return this.#frames;
  }

  clear(): void {
    this.#frames = [];
  }
}
