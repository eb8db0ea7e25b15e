// One member's copy of one shard: its records, its receipts, and what it has seen.
//
// Invariant: `highestStamp` is at least the stamp of every change that the copy has, or has seen.

import { History } from "./history.js";
import { Receipts } from "./receipts.js";
import { RecordTable } from "./record-table.js";
import type { Summary } from "./store-frames.js";
import type { StoreRecord } from "./store-record.js";
import { lastChangeOf, NO_TERM } from "./store-record.js";

/** The memory of one store at this member. */
export interface Usage {
  /** The records of all copies. */
  recordBytes: number;
  /** The records of the shards that are open here. */
  heldBytes: number;
  receiptBytes: number;
  /** The member drops the records that others give it beyond this. */
  readonly maxRecordBytes: number;
  /** Whether it has dropped the latest one. */
  isOverflowing: boolean;
}

/** One copy. */
export class Copy {
  readonly shard: number;
  readonly usage: Usage;
  readonly records: RecordTable;
  readonly receipts: Receipts;
  history = new History();
  highestStamp = 0;
  /** Its expiries may be late, because the machine may have slept. So it counts as different from every other copy. */
  isDoubtful = false;
  /** It has dropped records for lack of memory since its adoption, so it must not take over another copy's marks. */
  hasHoles = false;
  bytes = 0;
  #isHeld = false;
  /** The latest change that has come without a term. */
  #latestWithoutTerm = 0;

  constructor(shard: number, usage: Usage) {
    this.shard = shard;
    this.usage = usage;
    this.records = new RecordTable(shard, (bytes) => this.#grow(bytes));
    this.receipts = new Receipts(usage);
  }

  get digest(): number {
    return this.isDoubtful ? 0 : this.records.digest;
  }

  get summary(): Summary {
    const { digest, highestStamp } = this;
    return { ...this.history.summary, digest, highestStamp, openTerm: NO_TERM, openStamp: 0 };
  }

  hasDigest(digest: number): boolean {
    return digest !== 0 && digest === this.digest;
  }

  setHeld(isHeld: boolean): void {
    this.usage.heldBytes += (Number(isHeld) - Number(this.#isHeld)) * this.bytes;
    this.#isHeld = isHeld;
  }

  raiseStamp(stamp: number): void {
    this.highestStamp = Math.max(this.highestStamp, stamp);
  }

  /** Stores this member's own change, once the backup has it. */
  commit(record: StoreRecord): void {
    this.records.put(record);
    this.history.see(record.term, lastChangeOf(record));
  }

  /** Stores another member's record. Beyond the bound on memory it only removes the older one. */
  receive(record: StoreRecord): void {
    const { usage } = this;
    const stamp = lastChangeOf(record);
    this.raiseStamp(stamp);
    if (record.term === NO_TERM) this.#latestWithoutTerm = Math.max(this.#latestWithoutTerm, stamp);
    usage.isOverflowing = usage.recordBytes > usage.maxRecordBytes;
    if (!usage.isOverflowing) return this.records.put(record);
    this.records.remove(record.key);
    this.hasHoles = true;
    this.history.erase();
  }

  /** Drops a tombstone, or evicts a value. */
  forget({ kind, key, stamp, term }: StoreRecord): void {
    this.records.remove(key);
    if (kind === "deleted") this.history.onDeleteForgotten(term, stamp);
    // Release 0.3.0 forgets expired keys much later, so they must not raise the floor above its unseen records.
    this.history.raiseFloor(kind === "expired" ? Math.min(stamp, this.#latestWithoutTerm) : stamp);
  }

  /** To be called once this copy has all records of the other. */
  absorb(summary: Summary): void {
    this.raiseStamp(summary.highestStamp);
    this.history.absorb(summary);
    if (this.hasHoles) this.history.erase();
  }

  /** Gives its bytes back. The copy must not be used afterwards. */
  discard(): void {
    this.#grow(-this.bytes);
    this.receipts.dropIdle(Infinity);
  }

  #grow(bytes: number): void {
    this.bytes += bytes;
    this.usage.recordBytes += bytes;
    if (this.#isHeld) this.usage.heldBytes += bytes;
  }
}
