// Makes a backup's copy equal to its holder's, from the pages of a resync and the writes that travel beside them. The
// holder has merged the copy before, so its word stands.
//
// Invariant: until a resync is whole, the copy forgets nothing and its version vector does not grow. From then on it has every
// change of the holder's term, in their order.

import { assert } from "../../../base/core/assert.js";
import { EXPIRY_LAG_MS } from "../cluster/transfer.js";
import { NO_TERM } from "../compat/floor.js";
import type { Copy } from "../copy/copy.js";
import { SAME_EXPIRY_MS } from "../copy/merge.js";
import { VersionVector } from "../copy/version-vector.js";
import type { PageFrame, Receipt, RecordName, Summary } from "../model/store-frames.js";
import { clockAt, hashOf } from "../model/store-frames.js";
import type { StoreRecord } from "../model/store-record.js";
import { compareVersions, lastChangeOf } from "../model/store-record.js";

/** A resync under way. */
interface Resync {
  /** What the holder had seen of its term when it listed its keys. */
  readonly versions: VersionVector;
  readonly term: number;
  /** By digest: the records that the holder does not send. Undefined once they have been compared with the copy. */
  names: Map<number, RecordName> | undefined;
  /** The copy's earlier keys that no page has named. */
  readonly unnamedKeys: Set<string>;
  /** Those that the holder does not send again belong to writes that it has undone. */
  readonly earlierReceipts: readonly Receipt[];
}

/** The input of one copy, for as long as one adoption lasts. */
export class BackupFeed {
  readonly #copy: Copy;
  #state: "behind" | "lacking" | Resync | "in-sync" = "behind";
  /** The holder's term, once the copy is in sync. */
  #term = NO_TERM;
  /** By key: what the holder has forgotten before the resync was whole. */
  readonly #toForget = new Map<string, StoreRecord>();

  constructor(copy: Copy) {
    this.#copy = copy;
  }

  /** Whether the latest resync has named a record that the copy lacks. */
  get needsAll(): boolean {
    return this.#state === "lacking";
  }

  onWrite(record: StoreRecord, now: number): void {
    const copy = this.#copy;
    assert(!copy.isHeld, "an open shard takes no write of another holder");
    if (record.kind === "forgotten") return this.#forget(record, now);
    const stamp = lastChangeOf(record);
    // After a change of the link, the holder sends its unacknowledged writes again.
    const own = stamp > copy.highestStamp ? undefined : copy.records.get(record.key);
    if (own !== undefined && lastChangeOf(own) >= stamp) return;
    if (record.term === this.#term && record.term !== NO_TERM) copy.commit(record);
    else copy.put(record);
  }

  /** Adds the value to a touch that has come without it. Undefined if that value has expired here meanwhile. */
  withValue(touch: StoreRecord): StoreRecord | undefined {
    const own = this.#copy.records.get(touch.key);
    const isSame = own?.kind === "value" && own.stamp === touch.stamp;
    return isSame ? { ...touch, kind: "value", value: own.value } : undefined;
  }

  /** Returns true if the page has made the copy whole. */
  onPage(page: PageFrame, now: number): boolean {
    const copy = this.#copy;
    assert(!copy.isHeld, "an open shard takes no resync");
    if (page.isFirst) this.#state = this.#begin(page);
    const resync = this.#state;
    if (typeof resync === "string") return false;
    if (!this.#takeNames(resync, page)) {
      this.#state = "lacking";
      return false;
    }
    if (page.packed !== undefined)
      this.#takeRecords(resync, copy.addPacked(page.packed, page.summary.highestStamp));
    this.#takeRecords(resync, page.records);
    for (const receipt of page.receipts) copy.receipts.add(receipt, now);
    if (!page.isLast) return false;
    if (page.kind === "resync") copy.onExpiriesChecked();
    this.#finish(resync, page.summary, now);
    return true;
  }

  #begin({ kind, summary }: PageFrame): Resync {
    return {
      versions: VersionVector.from(summary),
      term: summary.openTerm,
      names: kind === "same" ? undefined : new Map(),
      unnamedKeys: new Set(),
      earlierReceipts: this.#copy.receipts.all(),
    };
  }

  /** Gathers the names, and compares them after the last. Returns false if the copy lacks one. */
  #takeNames(resync: Resync, page: PageFrame): boolean {
    const { names, unnamedKeys } = resync;
    const { records } = this.#copy;
    if (names === undefined) return true;
    for (const name of page.names ?? []) names.set(name.digest, name);
    if (page.names !== undefined && !page.isLast) return names.size <= records.size;
    resync.names = undefined;
    this.#match(names, unnamedKeys);
    if (names.size === 0) return true;
    // A later write may have replaced a named record.
    const keysAhead = [...unnamedKeys].filter((key) => isUnlisted(records.get(key), resync));
    const hashes = new Set(keysAhead.map(hashOf));
    return [...names.values()].every(({ keyHash }) => hashes.has(keyHash));
  }

  /** Deletes the names of the copy's records, and notes the keys of its other records. */
  #match(names: Map<number, RecordName>, unnamedKeys: Set<string>): void {
    const copy = this.#copy;
    const toleranceMs = copy.isRecovered || copy.isDoubtful ? SAME_EXPIRY_MS : Infinity;
    const expiries = new Map<string, number>();
    copy.records.eachName((own, key) => {
      const name = own && names.get(own.digest);
      if (name === undefined || name.keyHash !== own?.keyHash) return void unnamedKeys.add(key());
      names.delete(name.digest);
      if (Math.abs(name.expiresAtMs - own.expiresAtMs) > toleranceMs)
        expiries.set(key(), name.expiresAtMs);
    });
    for (const [key, expiresAtMs] of expiries)
      copy.put({ ...(copy.records.get(key) as StoreRecord), expiresAtMs });
  }

  #takeRecords(resync: Resync, records: readonly StoreRecord[]): void {
    const copy = this.#copy;
    for (const record of records) {
      const own = copy.records.get(record.key);
      resync.unnamedKeys.delete(record.key);
      // A page has only acknowledged writes, so a later one may have gone ahead of it.
      const isAhead = own && isUnlisted(own, resync) && compareVersions(own, record) > 0;
      if (!isAhead) copy.put(record);
    }
  }

  #finish(resync: Resync, summary: Summary, now: number): void {
    const copy = this.#copy;
    for (const key of resync.unnamedKeys) {
      const own = copy.records.get(key);
      if (own !== undefined && !isUnlisted(own, resync)) copy.remove(own);
    }
    for (const receipt of resync.earlierReceipts) copy.receipts.delete(receipt);
    copy.takeOver(summary);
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

/** Whether it is a write that the holder had not committed when it listed its keys. */
function isUnlisted(record: StoreRecord | undefined, { term, versions }: Resync): boolean {
  return record?.term === term && !versions.hasDropped(record);
}
