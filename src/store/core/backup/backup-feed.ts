// Makes a backup's copy equal to its holder's, from the pages of a resync and the writes that travel beside them. The
// holder has merged the copy before, so its word stands.
//
// Invariant: until a resync is whole, the copy forgets nothing and its version vector does not grow. From then on it has every
// change of the holder's term, in their order.

import { assert } from "../../../base/core/assert.js";
import { NO_TERM } from "../compat/floor.js";
import type { Copy } from "../copy/copy.js";
import { VersionVector } from "../copy/version-vector.js";
import type { PageFrame, Receipt, Summary } from "../model/store-frames.js";
import { clockAt } from "../model/store-frames.js";
import type { StoreRecord } from "../model/store-record.js";
import { compareVersions, lastChangeOf } from "../model/store-record.js";

/** A value expires at the backup later than at its holder, by the time that it took to arrive. */
const EXPIRY_LAG_MS = 5_000;

/** A resync under way. */
interface Resync {
  /** What the holder had seen when it listed its keys. */
  readonly versions: VersionVector;
  readonly term: number;
  /** The copy's earlier keys that no page has named. */
  readonly unnamedKeys: Set<string>;
  /** Those that the holder does not send again belong to writes that it has undone. */
  readonly earlierReceipts: readonly Receipt[];
}

/** The input of one copy, for as long as one adoption lasts. */
export class BackupFeed {
  readonly #copy: Copy;
  #state: "behind" | Resync | "in-sync" = "behind";
  /** The holder's term, once the copy is in sync. */
  #term = NO_TERM;
  /** By key: what the holder has forgotten before the resync was whole. */
  readonly #toForget = new Map<string, StoreRecord>();

  constructor(copy: Copy) {
    this.#copy = copy;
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
    for (const record of page.records) {
      const own = copy.records.get(record.key);
      resync.unnamedKeys.delete(record.key);
      // A page has only acknowledged writes, so a later one may have gone ahead of it.
      const isAhead = own?.term === resync.term && compareVersions(own, record) > 0;
      if (!isAhead) copy.put(record);
    }
    for (const receipt of page.receipts) copy.receipts.add(receipt, now);
    if (!page.isLast) return false;
    if (page.kind === "resync") copy.onExpiriesChecked();
    this.#finish(resync, page.summary, now);
    return true;
  }

  #begin({ kind, summary }: PageFrame): Resync {
    const { records, receipts } = this.#copy;
    return {
      versions: VersionVector.from(summary),
      term: summary.openTerm,
      unnamedKeys: new Set(kind === "same" ? [] : records.keys()),
      earlierReceipts: receipts.all(),
    };
  }

  #finish(resync: Resync, summary: Summary, now: number): void {
    const copy = this.#copy;
    for (const key of resync.unnamedKeys) {
      const own = copy.records.get(key);
      const isAhead = own?.term === resync.term && !resync.versions.hasDropped(own);
      if (own !== undefined && !isAhead) copy.remove(own);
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
