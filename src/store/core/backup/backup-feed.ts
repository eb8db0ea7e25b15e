// Keeps a backup's copy equal to its holder's copy. It applies a resync, in which the holder sends its copy in batches
// (pages), and the writes that arrive between the pages. The holder has already merged this copy, so the holder's state
// is authoritative.
//
// Invariant: until a resync completes, the copy defers the holder's requests to drop records, and its version vector
// does not grow. After that, the copy has every change of the holder's current run of writes (its term), in order.

import { assert } from "../../../base/core/assert.js";
import { EXPIRY_LAG_MS } from "../channels/transfer.js";
import type { Copy } from "../copy/copy.js";
import { NO_TERM } from "../copy/floor.js";
import { SAME_EXPIRY_MS } from "../copy/merge.js";
import { VersionVector } from "../copy/version-vector.js";
import type { PageFrame, Receipt, RecordName, Summary } from "../model/store-frames.js";
import { clockAt, hashOf } from "../model/store-frames.js";
import type { StoreRecord } from "../model/store-record.js";
import { compareVersions, lastChangeOf } from "../model/store-record.js";

/** The state of a resync in progress. */
interface Resync {
  /** The holder's version vector at the time when the holder took the snapshot of its keys for this resync. */
  readonly versions: VersionVector;
  readonly term: number;
  /**
   * The hashes that the holder has sent in place of full records, because this backup should already have those
   * records. The map's key is each record's checksum. Undefined after the hashes have been compared with the copy.
   */
  names: Map<number, RecordName> | undefined;
  /**
   * The receipts (stored write results that deduplicate retries) that the copy had before the resync. If the holder
   * does not resend a receipt, the holder has rolled back that receipt's write.
   */
  readonly earlierReceipts: readonly Receipt[];
}

/**
 * Applies one holder's writes and resync frames to a backup's copy. A new instance is created each time a holder takes
 * control of the copy.
 */
export class BackupFeed {
  readonly #copy: Copy;
  #state: "behind" | "lacking" | Resync | "in-sync" = "behind";
  /**
   * Identifies the holder's current uninterrupted run of writes, which has its own entry in version vectors. Set when
   * the resync completes.
   */
  #term = NO_TERM;
  /**
   * The records that the holder has evicted or purged during an unfinished resync, by key. This backup drops those
   * records when the resync completes.
   */
  readonly #toForget = new Map<string, StoreRecord>();

  constructor(copy: Copy) {
    this.#copy = copy;
    copy.records.setMarks(false);
  }

  /**
   * True if, in the latest resync, the holder sent only the hash of a record that this copy lacks. The holder must then
   * send all records in full.
   */
  get needsAll(): boolean {
    return this.#state === "lacking";
  }

  onWrite(record: StoreRecord, now: number): void {
    const copy = this.#copy;
    assert(!copy.isHeld, "an open shard takes no write of another holder");
    if (record.kind === "forgotten") return this.#forget(record, now);
    const stamp = lastChangeOf(record);
    // The write may be a duplicate, because the holder resends unacknowledged writes when the link changes.
    const own = stamp > copy.highestStamp ? undefined : copy.records.get(record.key);
    if (own !== undefined && lastChangeOf(own) >= stamp) return;
    // An atomic store has no tombstone that would show a later delete. A repeated delete must leave one until the resync
    // has ended, because the holder may not have committed that delete, and then sends the old value.
    const needsTombstone = record.kind === "deleted" && this.#state !== "in-sync";
    if (copy.usage.isAtomic && copy.versions.hasSeen(record) && !needsTombstone) return;
    if (record.term === this.#term && record.term !== NO_TERM) copy.commit(record);
    else copy.put(record);
  }

  /**
   * Fills in the value of a replicated `touch` (an expiry change), which arrives without the value. Returns undefined
   * if the copy lacks that value, for example because it has already expired here.
   */
  withValue(touch: StoreRecord): StoreRecord | undefined {
    const own = this.#copy.records.get(touch.key);
    const isSame = own?.kind === "value" && own.stamp === touch.stamp;
    return isSame ? { ...touch, kind: "value", value: own.value } : undefined;
  }

  /**
   * Applies one batch (page) of the copy that the holder sends during a resync. Returns true if the page completes the
   * resync.
   */
  onPage(page: PageFrame, now: number): boolean {
    const copy = this.#copy;
    assert(!copy.isHeld, "an open shard takes no resync");
    if (page.isFirst) this.#state = this.#begin(page);
    const resync = this.#state;
    if (typeof resync === "string") return false;
    if (!this.#collectNames(resync, page)) {
      this.#state = "lacking";
      return false;
    }
    if (page.packed !== undefined)
      this.#applyRecords(resync, copy.addPacked(page.packed, page.summary.highestStamp));
    this.#applyRecords(resync, page.records);
    for (const receipt of page.receipts) copy.receipts.add(receipt, now);
    if (!page.isLast) return false;
    if (page.kind === "resync") copy.onExpiriesChecked();
    this.#finish(resync, page.summary, now);
    return true;
  }

  /** Marks the records, so that the end of the resync can drop those that the holder has not mentioned. */
  #begin({ kind, summary }: PageFrame): Resync {
    this.#copy.records.setMarks(kind !== "same");
    return {
      versions: VersionVector.from(summary),
      term: summary.openTerm,
      names: kind === "same" ? undefined : new Map(),
      earlierReceipts: this.#copy.receipts.all(),
    };
  }

  /**
   * Collects the hashes (`names`) that the holder sends in place of records, and compares them with the copy when all
   * have arrived. Returns false if the copy lacks one of those records.
   */
  #collectNames(resync: Resync, page: PageFrame): boolean {
    const { names } = resync;
    const { records } = this.#copy;
    if (names === undefined) return true;
    for (const name of page.names ?? []) names.set(name.digest, name);
    if (page.names !== undefined && !page.isLast) return names.size <= records.size;
    resync.names = undefined;
    const unnamedKeys = names.size > 0 ? this.#match(names) : [];
    if (names.size === 0) return true;
    // The holder sent some hashes that match no record in this copy. That is acceptable only where a later write has
    // already replaced the key's record here.
    const keysAhead = unnamedKeys.filter((key) => isUnlisted(records.get(key), resync));
    const hashes = new Set(keysAhead.map(hashOf));
    return [...names.values()].every(({ keyHash }) => hashes.has(keyHash));
  }

  /**
   * Compares the holder's record hashes (`names`) with the local records. Removes each matching hash from `names`, and
   * returns the keys of the local records without a match.
   */
  #match(names: Map<number, RecordName>): string[] {
    const copy = this.#copy;
    const toleranceMs = copy.isRecovered || copy.isDoubtful ? SAME_EXPIRY_MS : Infinity;
    const expiries = new Map<string, number>();
    const unnamedKeys: string[] = [];
    copy.records.eachName((own, key) => {
      const name = own && names.get(own.digest);
      if (name === undefined || name.keyHash !== own?.keyHash) {
        unnamedKeys.push(key());
        return false;
      }
      names.delete(name.digest);
      if (Math.abs(name.expiresAtMs - own.expiresAtMs) > toleranceMs)
        expiries.set(key(), name.expiresAtMs);
      return true;
    });
    for (const [key, expiresAtMs] of expiries)
      copy.put({ ...(copy.records.get(key) as StoreRecord), expiresAtMs });
    return unnamedKeys;
  }

  #applyRecords(resync: Resync, records: readonly StoreRecord[]): void {
    const copy = this.#copy;
    for (const record of records) {
      const own = copy.records.get(record.key);
      // Keep our record if it is newer than the record in this resync frame. The frame contains only acknowledged
      // writes, and a later write to the key may have arrived before the frame.
      const isAhead = own && isUnlisted(own, resync) && compareVersions(own, record) > 0;
      if (!isAhead) copy.put(record);
    }
  }

  #finish(resync: Resync, summary: Summary, now: number): void {
    const copy = this.#copy;
    for (const own of copy.records.takeMarked()) if (!isUnlisted(own, resync)) copy.remove(own);
    for (const receipt of resync.earlierReceipts) copy.receipts.delete(receipt);
    copy.takeOver(summary);
    for (const tombstone of copy.usage.isAtomic ? copy.records.all("deleted") : [])
      if (!copy.needsTombstone(tombstone)) copy.remove(tombstone);
    this.#state = "in-sync";
    this.#term = resync.term;
    for (const record of this.#toForget.values()) this.#forget(record, now);
    this.#toForget.clear();
  }

  #forget(record: StoreRecord, now: number): void {
    const copy = this.#copy;
    const own = copy.records.get(record.key, clockAt(now) + EXPIRY_LAG_MS);
    if (own === undefined || compareVersions(own, record) > 0) return;
    if (this.#state !== "in-sync") return void this.#toForget.set(record.key, record);
    copy.forget(own);
    if (this.#term === NO_TERM) copy.versions.see(NO_TERM, own.stamp);
  }
}

/**
 * Whether the record is a write that the holder had not yet committed when it took the snapshot of its keys for this
 * resync.
 */
function isUnlisted(record: StoreRecord | undefined, { term, versions }: Resync): boolean {
  return record?.term === term && !versions.hasDropped(record);
}
