// One member's copy of one shard: its records, its receipts (write results stored to deduplicate retries) and its
// version vector.
//
// Invariant: `highestStamp` is at least the timestamp of every change that the copy has or has seen. Every change goes
// through this class, which reports it to the journal.

import { assert, isAsserting } from "../../../base/core/assert.js";
import type { MemoryGuard } from "../memory/memory-guard.js";
import { type RecordMemory, RecordTable } from "../memory/record-table.js";
import type { ChangeLog } from "../model/change-log.js";
import type { PackedValues, Receipt, Summary } from "../model/store-frames.js";
import type { StoreRecord } from "../model/store-record.js";
import { forgotten, lastChangeOf } from "../model/store-record.js";
import { FloorRule, NO_TERM } from "./floor.js";
import { Receipts } from "./receipts.js";
import { RecentWrites } from "./recent-writes.js";
import { latestOf, VersionVector } from "./version-vector.js";

/** How long an atomic store keeps tombstones after it has opened empty, in microseconds. */
const LOST_COPY_MAY_RETURN = 86_400_000_000;

/** The memory usage of one store at this member. */
export interface Usage extends RecordMemory {
  readonly guard: MemoryGuard;
  /** The total bytes of the records in all of this store's shard copies at this member. */
  recordBytes: number;
  /** The total bytes of the records in the shards that this member currently holds. */
  heldBytes: number;
  receiptBytes: number;
}

type CopyState =
  /** This member stores the copy but does not hold the shard. The shard has another holder, or none at present. */
  | "kept"
  /** This member holds the shard and has it open, so only this member changes the copy. */
  | "held"
  /** The copy has released its memory, and must not be used. */
  | "discarded";

/** A copy of one shard. Its version vector records which of the shard's changes it has seen. */
export class Copy {
  readonly shard: number;
  readonly usage: Usage;
  readonly records: RecordTable;
  readonly receipts: Receipts;
  readonly recentWrites: RecentWrites;
  /** Counts the changes of records that are not commits of the holder's writes. */
  revision = 0;
  /** Whether this copy of an atomic store has been merged with an unrelated copy, and has not been checked since. */
  hasForeignRecords = false;
  state: CopyState = "kept";
  versions = new VersionVector();
  highestStamp = 0;
  /**
   * True if this shard copy's expiry times are unreliable, for example because the machine may have slept. The copy
   * then reports no hash of its contents, so it never compares equal to another copy.
   */
  isDoubtful = false;
  /**
   * True if the shard copy was loaded from disk and has not served calls since. Other members' disks may then have
   * later writes. This flag is independent of `isDoubtful`, which marks unreliable expiry times.
   */
  isRecovered = false;
  log: ChangeLog | undefined;
  bytes = 0;
  readonly #floorRule = new FloorRule();
  /** An upper bound of the timestamps of all records. Unlike `highestStamp`, it ignores writes that were rolled back. */
  #latestStored = 0;

  constructor(shard: number, usage: Usage, log: ChangeLog | undefined) {
    this.log = log;
    this.shard = shard;
    this.usage = usage;
    this.records = new RecordTable(shard, usage, (bytes) => this.#grow(bytes));
    this.receipts = new Receipts(usage);
    this.recentWrites = new RecentWrites(this.receipts);
  }

  get digest(): number | undefined {
    return this.isDoubtful ? undefined : this.records.digest;
  }

  get summary(): Summary {
    const { digest, highestStamp, isRecovered } = this;
    return {
      digest,
      highestStamp,
      openTerm: NO_TERM,
      openStamp: 0,
      isRecovered,
      isAllSeen: false,
      // The spread comes last, because V8 is slow to add fields after a spread.
      ...this.versions.summary,
    };
  }

  get isHeld(): boolean {
    return this.state === "held";
  }

  hasDigest(digest: number | undefined): boolean {
    return digest !== undefined && digest === this.digest;
  }

  setHeld(isHeld: boolean): void {
    this.usage.heldBytes += (Number(isHeld) - Number(this.isHeld)) * this.bytes;
    this.state = isHeld ? "held" : "kept";
  }

  raiseStamp(stamp: number): void {
    this.highestStamp = Math.max(this.highestStamp, stamp);
  }

  onLoaded(): void {
    this.isRecovered = true;
  }

  /**
   * Whether the version vector includes the version of every record in this shard copy. A version also counts as
   * included if its entry may have been pruned from the vector. This scans all records, except in an atomic store.
   */
  isAllSeen(): boolean {
    const { records, versions } = this;
    // A copy of an atomic store wins or loses whole, so only records after the end of its history matter.
    if (this.usage.isAtomic) return this.#latestStored <= latestOf(this.summary);
    return records.everyVersion(
      (version) => versions.hasSeen(version) || versions.hasFolded(version),
    );
  }

  hasNoChangeAfter(stamp: number): boolean {
    if (this.#latestStored <= stamp) return true;
    return this.records.everyVersion((version) => lastChangeOf(version) <= stamp);
  }

  onServing(): void {
    assert(this.versions.isComplete, "only a whole copy serves");
    this.isRecovered = false;
    this.versions.fold(this.records.all("value"));
  }

  /**
   * Returns the time against which this copy's expiry times are checked. For a copy loaded from disk it returns 0, so
   * that no value expires until the copy has been merged with the other copies. The clock may have been wrong when the
   * copy was loaded.
   */
  expiryClock(clockMs: number): number {
    return this.isRecovered ? 0 : clockMs;
  }

  onClockStepped(): void {
    this.isDoubtful = true;
  }

  /**
   * Marks the expiry times as reliable, for example after all records have been compared with another copy's records.
   */
  onExpiriesChecked(): void {
    this.isDoubtful = false;
  }

  logTo(log: ChangeLog): void {
    this.log = log;
  }

  /** Clears the version vector. Afterwards, a record's absence from this copy does not imply that it was deleted. */
  resetVersions(): void {
    this.versions = new VersionVector();
  }

  /** Drops all records and their history, as if this member had never had a copy. */
  empty(): void {
    for (const key of this.records.keys()) this.remove(this.records.get(key) as StoreRecord);
    this.resetVersions();
  }

  /**
   * Whether a committed delete leaves a tombstone. An atomic store normally needs none, because its version vector
   * reveals a delete to every copy with the same history. It needs them only after it has opened empty, in case the
   * lost copy returns.
   */
  needsTombstone({ stamp }: Pick<StoreRecord, "stamp">): boolean {
    const { wasLost, since } = this.versions;
    return !this.usage.isAtomic || (wasLost && stamp < since + LOST_COPY_MAY_RETURN);
  }

  put(record: StoreRecord): void {
    this.revision += 1;
    this.#store(record);
    this.log?.add({ type: "put", record });
  }

  /**
   * Stores values that arrived as raw bytes (`packed`) while this copy was being resynchronized. Only values whose keys
   * are certainly new to this copy are stored; the others are returned as records. No value's timestamp may exceed
   * `highestStamp`.
   */
  addPacked(packed: PackedValues, highestStamp: number): StoreRecord[] {
    assert(this.state !== "discarded", "a discarded copy takes no record");
    const { log } = this;
    this.raiseStamp(highestStamp);
    this.#latestStored = Math.max(this.#latestStored, highestStamp);
    return this.records.addPacked(packed, log && ((record) => log.add({ type: "put", record })));
  }

  /**
   * Stores the next change from the shard's holder, and advances the version vector to include it. The change's `term`
   * identifies one period in which that member held the shard. The copy must already have all earlier changes of that
   * period.
   */
  commit(record: StoreRecord): void {
    if (record.kind === "deleted" && !this.needsTombstone(record)) {
      this.raiseStamp(record.stamp);
      this.records.remove(record.key);
    } else this.#store(record);
    this.versions.see(record.term, lastChangeOf(record));
    this.log?.add({ type: "commit", record });
  }

  remove(record: StoreRecord): void {
    this.revision += 1;
    this.records.remove(record.key);
    this.log?.add({ type: "remove", record: forgotten(record) });
  }

  /** Drops a tombstone, or evicts a value. */
  forget(record: StoreRecord): void {
    const { kind, key, stamp, term } = record;
    this.records.remove(key);
    if (kind === "deleted") this.versions.onDeleteForgotten(term, stamp);
    this.versions.raiseFloor(this.#floorRule.floorAfter(record));
    this.log?.add({ type: "forget", record: kind === "value" ? forgotten(record) : record });
  }

  /**
   * Marks a stored write result (receipt) as committed, and journals it. The receipt must already have been added to
   * this copy.
   */
  commitReceipt(receipt: Receipt): void {
    if (receipt.isPending) receipt.isPending = false;
    this.log?.add({ type: "receipt", receipt });
  }

  /**
   * Merges another shard copy's version vector and flags into this copy. Call it only after merging all of that copy's
   * records, and the write results that it stores to deduplicate retries.
   */
  absorb(summary: Summary): void {
    const isOnlySource = !this.versions.isComplete;
    if (summary.isComplete)
      this.isRecovered = summary.isRecovered && (isOnlySource || this.isRecovered);
    this.raiseStamp(summary.highestStamp);
    this.versions.absorb(summary);
    if (summary.openTerm !== NO_TERM) this.versions.see(summary.openTerm, summary.openStamp);
    if (isAsserting()) assert(this.#coversMarks, "no mark is above the highest stamp");
    this.logSummary();
  }

  /** Replaces the version vector with that of another copy. Call it after this copy has become equal to that copy. */
  takeOver(summary: Summary): void {
    this.resetVersions();
    this.absorb(summary);
  }

  logSummary(): void {
    if (this.log === undefined) return;
    this.log.add({ type: "summary", shard: this.shard, summary: this.summary });
    for (const receipt of this.receipts.committed()) this.log.add({ type: "receipt", receipt });
  }

  /** Releases the copy's memory. The copy must not be used afterwards. */
  discard(): void {
    assert(!this.isHeld, "the copy of an open shard stays");
    this.state = "discarded";
    this.records.discard();
    this.receipts.dropIdle(Infinity);
    assert(this.bytes + this.receipts.bytes === 0, "a discarded copy gives all its bytes back");
    this.log?.add({ type: "release", shard: this.shard });
    this.log = undefined;
  }

  #store(record: StoreRecord): void {
    assert(this.state !== "discarded", "a discarded copy takes no record");
    this.raiseStamp(lastChangeOf(record));
    this.#latestStored = Math.max(this.#latestStored, lastChangeOf(record));
    this.#floorRule.onStored(record);
    this.records.put(record);
  }

  get #coversMarks(): boolean {
    const { marks = [] } = this.versions.summary;
    return marks.every(({ seen }) => seen <= this.highestStamp);
  }

  #grow(bytes: number): void {
    this.bytes += bytes;
    this.usage.recordBytes += bytes;
    if (this.isHeld) this.usage.heldBytes += bytes;
  }
}
