// Merges another member's copy of a shard into this member's copy. The other copy arrives in batches (pages), and does
// not change during the merge.
//
// Invariant: if only one copy has a record, the merge removes the record only if the other copy is taken to have seen
// it before, if a `clear` covers it, or if the removal is counted as a loss. The version vector advances only with the
// last page, so an aborted merge marks nothing as seen.

import { HARMLESS_BYTES } from "../memory/memory-guard.js";
import type { Page, Receipt, Summary } from "../model/store-frames.js";
import { clockAt } from "../model/store-frames.js";
import type { StoreRecord } from "../model/store-record.js";
import { asOf, compareVersions, prefixIn, sizeOf } from "../model/store-record.js";
import type { Copy } from "./copy.js";
import type { Side } from "./precedence.js";
import { fateOf, isOutdated, sidesOf, winnerOf } from "./precedence.js";
import { sizeOfReceipt } from "./receipts.js";
import { droppedRecords } from "./unrelated-copies.js";
import { VersionVector } from "./version-vector.js";
import { areUnrelated, type Winner, winningCopy } from "./winning-copy.js";

/**
 * Expiry times that differ by at most this much count as equal, because transfer delay alone explains the difference.
 */
export const SAME_EXPIRY_MS = 100;
const DISPUTED_EXPIRY_MS = 60_000;

/** Counts of the keys that a merge has dropped or changed without proof that this was correct. */
export interface MergeLosses {
  /**
   * The number of keys that were dropped because they may have been deleted. The copy that had them missed some delete
   * whose tombstone is already purged, so the merge cannot tell which key that delete was for.
   */
  doubted: number;
  /**
   * The number of keys that were dropped from an outdated copy because they are too old to verify. The up-to-date copy
   * lacks these keys, and has pruned its version vector, so the merge cannot tell whether they were deleted.
   */
  tooOld: number;
  /**
   * The number of keys whose latest write the merge undid. Such a write relied on the key's absence in a copy that
   * had opened empty, while the other copy had a value.
   */
  undone: number;
  /**
   * The number of an outdated copy's keys that were dropped because the shard had opened empty since. They may have
   * been deleted after that copy was last in sync.
   */
  outdated: number;
  /**
   * The number of keys whose expiry times differ by more than a minute between two copies that were both loaded from
   * disk.
   */
  disputed: number;
}

/** The state of one merge in progress. */
export class Merge {
  /** Whether a record of the copy has changed. */
  hasChanged = false;
  readonly losses: MergeLosses = { doubted: 0, tooOld: 0, undone: 0, outdated: 0, disputed: 0 };
  readonly #copy: Copy;
  #summary: Summary;
  readonly #source: VersionVector;
  readonly #winner: Winner;
  /** The keys that both copies have. */
  readonly #sharedKeys = new Set<string>();
  /**
   * The received records and receipts (saved write results that deduplicate retries). They are buffered so that both
   * are applied together when the last batch arrives. If the sender goes silent before that, the local copy may start
   * to serve, and must not contain records whose receipts are missing.
   */
  #heldBack = nothingHeldBack();
  #hasNewClear = false;

  constructor(copy: Copy, summary: Summary) {
    this.#copy = copy;
    this.#summary = summary;
    this.#source = VersionVector.from(summary);
    this.#winner = copy.usage.isAtomic ? winningCopy(copy, summary) : "both";
  }

  add({ summary, records, receipts, isLast }: Page, now: number): void {
    if (this.#winner === "own") return;
    // Take the digest (the checksum of the other copy) from this page. The first message of the merge omits the digest
    // if the other copy's saved write results were too large to fit in that message.
    this.#summary = { ...this.#summary, digest: summary.digest };
    const { versions, usage } = this.#copy;
    const held = this.#heldBack;
    const bytesBefore = held.bytes;
    for (const record of records) {
      if (this.#isKnown(record)) continue;
      held.records.push(record);
      held.bytes += sizeOf(record);
    }
    for (const receipt of receipts) {
      held.receipts.push(receipt);
      held.bytes += sizeOfReceipt(receipt);
    }
    usage.guard.onGrown(held.bytes - bytesBefore);
    const isTooLarge = held.bytes > HARMLESS_BYTES && usage.guard.isHeapShort && !usage.isAtomic;
    if (isLast || !versions.isComplete || isTooLarge) this.#applyBuffered(now);
    if (isLast) this.#finish(clockAt(now));
  }

  get #hasBetterLifetimes(): boolean {
    return trustIn(this.#summary) > trustIn(this.#copy);
  }

  #isKnown(record: StoreRecord): boolean {
    const own = this.#copy.records.get(record.key);
    if (own === undefined || compareVersions(own, record) !== 0) return false;
    this.#sharedKeys.add(record.key);
    const differenceMs = Math.abs(own.expiresAtMs - record.expiresAtMs);
    if (differenceMs > SAME_EXPIRY_MS && this.#hasBetterLifetimes) this.#copy.put(record);
    const areFromDisks = this.#copy.isRecovered && this.#summary.isRecovered;
    const areValues = own.kind === "value" && record.kind === "value";
    if (areFromDisks && areValues && differenceMs > DISPUTED_EXPIRY_MS) this.losses.disputed += 1;
    return true;
  }

  #applyBuffered(now: number): void {
    const copy = this.#copy;
    const { records, receipts } = this.#heldBack;
    const sides = this.#sides();
    this.#heldBack = nothingHeldBack();
    for (const each of copy.usage.isAtomic ? this.#withoutDropped(records) : records) {
      const record = this.#summary.isRecovered ? each : asOf(each, clockAt(now));
      if (!this.#isWanted(record, sides, clockAt(now))) continue;
      copy.put(record);
      this.#sharedKeys.add(record.key);
      this.hasChanged = true;
      this.#hasNewClear ||= prefixIn(record.key) !== undefined;
    }
    if (this.#winner === "source") for (const own of copy.receipts.all()) copy.receipts.delete(own);
    copy.receipts.merge(receipts, now);
  }

  /** An atomic store's records are all applied at once, unless its own copy is partial. */
  #withoutDropped(records: readonly StoreRecord[]): readonly StoreRecord[] {
    const dropped = droppedRecords(this.#copy, this.#summary, records);
    if (dropped === undefined) return records;
    for (const record of dropped.own) this.#copy.remove(record);
    this.hasChanged ||= dropped.own.length > 0;
    this.losses.undone += dropped.own.length + dropped.received.size;
    return records.filter((record) => !dropped.received.has(record));
  }

  #sides(): [own: Side, source: Side] {
    return sidesOf(this.#copy, { versions: this.#source, isRecovered: this.#summary.isRecovered });
  }

  #isWanted(stored: StoreRecord, [ownSide, sourceSide]: [Side, Side], clockMs: number): boolean {
    if (this.#winner === "source") return true;
    const { records } = this.#copy;
    const record = asOf(stored, clockMs);
    const own = records.get(record.key, clockMs);
    if (own !== undefined) this.#sharedKeys.add(record.key);
    if (records.isCleared(stored)) return false;
    if (own === undefined || records.isCleared(own))
      return this.#survivesAbsence(record, sourceSide, ownSide);
    const winner = winnerOf({ record, side: sourceSide }, { record: own, side: ownSide });
    if (winner.undoesGuess) this.losses.undone += 1;
    return winner.record === record;
  }

  #survivesAbsence(record: StoreRecord, having: Side, lacking: Side): boolean {
    if (this.#winner === "source") return false;
    const fate = fateOf({ record, side: having }, lacking);
    if (fate !== "kept" && fate !== "dropped") this.losses[fate] += 1;
    return fate === "kept";
  }

  #finish(clockMs: number): void {
    const copy = this.#copy;
    const sides = this.#sides();
    for (const key of copy.records.keys()) {
      const isShared = this.#sharedKeys.has(key);
      if (isShared && !this.#hasNewClear) continue;
      const own = copy.records.get(key, clockMs) as StoreRecord;
      const isCleared = copy.records.isCleared(own);
      if (!isCleared && (isShared || this.#survivesAbsence(own, ...sides))) continue;
      copy.remove(own);
      this.hasChanged = true;
    }
    if (this.#hasBetterLifetimes || !copy.versions.isComplete) {
      if (this.#summary.digest === undefined) copy.onClockStepped();
      else copy.onExpiriesChecked();
    }
    copy.hasForeignRecords ||= areUnrelated(copy.summary, this.#summary);
    // Do not merge an outdated copy's version vector. Its keys were dropped only because they might have been deleted.
    // With that vector they would count as deleted, and a current copy that returns later could not restore them.
    const [own, source] = sides;
    if (this.#winner === "source" || isOutdated(own, source)) copy.takeOver(this.#summary);
    else if (isOutdated(source, own)) copy.raiseStamp(this.#summary.highestStamp);
    else copy.absorb(this.#summary);
  }
}

function nothingHeldBack(): { records: StoreRecord[]; receipts: Receipt[]; bytes: number } {
  return { records: [], receipts: [], bytes: 0 };
}

/**
 * Ranks how reliable a shard copy's expiry times are; higher is better. A copy loaded from disk ranks lowest, because
 * its times depend on the wall clock. Among otherwise equal copies, one without a digest (checksum) ranks lower,
 * because a copy omits its digest after a clock jump.
 */
function trustIn({ digest, isRecovered }: Pick<Summary, "digest" | "isRecovered">): number {
  return 2 * Number(!isRecovered) + Number(digest !== undefined);
}
