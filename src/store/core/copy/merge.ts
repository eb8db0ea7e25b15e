// Merges another copy into this member's, page by page. The other copy does not change meanwhile.
//
// Invariant: a copy's lack of a record removes it only if that copy has seen it, or has forgotten a later delete that
// the other has missed. The version vector grows only with the last page, so a merge that breaks off proves nothing.

import { HARMLESS_BYTES } from "../memory/memory-guard.js";
import type { Page, Receipt, Summary } from "../model/store-frames.js";
import { clockAt } from "../model/store-frames.js";
import type { StoreRecord } from "../model/store-record.js";
import { asOf, compareVersions, prefixIn, sizeOf } from "../model/store-record.js";
import type { Copy } from "./copy.js";
import { sizeOfReceipt } from "./receipts.js";
import { VersionVector } from "./version-vector.js";

/** Expiries differ this much only by the time that records take to arrive. */
const SAME_EXPIRY_MS = 100;

/** A record, and the version vector of the copy that has it. */
interface Side {
  readonly record: StoreRecord;
  readonly versions: VersionVector;
}

/** One merge. */
export class Merge {
  /** Whether a record of the copy has changed. */
  hasChanged = false;
  /** The values that were dropped only because a forgotten delete may have been theirs. */
  doubtedKeys = 0;
  readonly #copy: Copy;
  readonly #summary: Summary;
  readonly #source: VersionVector;
  /** The keys that both copies have. */
  readonly #sharedKeys = new Set<string>();
  /** A whole copy may serve if the source falls silent, so it takes records only together with their receipts. */
  #heldBack = nothingHeldBack();
  #hasNewClear = false;

  constructor(copy: Copy, summary: Summary) {
    this.#copy = copy;
    this.#summary = summary;
    this.#source = VersionVector.from(summary);
  }

  add({ records, receipts, isLast }: Page, now: number): void {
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
    const isTooLarge = held.bytes > HARMLESS_BYTES && usage.guard.isHeapShort;
    if (isLast || !versions.isComplete || isTooLarge) this.#takeHeldBack(now);
    if (isLast) this.#finish(clockAt(now));
  }

  #isKnown(record: StoreRecord): boolean {
    const own = this.#copy.records.get(record.key);
    if (own === undefined || compareVersions(own, record) !== 0) return false;
    this.#sharedKeys.add(record.key);
    const { isDoubtful, isRecovered } = this.#copy;
    const hasBetterClock = isDoubtful || (isRecovered && !this.#summary.isRecovered);
    if (hasBetterClock && Math.abs(own.expiresAtMs - record.expiresAtMs) > SAME_EXPIRY_MS)
      this.#copy.put(record);
    return true;
  }

  #takeHeldBack(now: number): void {
    const copy = this.#copy;
    const { records, receipts } = this.#heldBack;
    const missedDelete = copy.versions.latestDeleteMissedBy(this.#source);
    this.#heldBack = nothingHeldBack();
    for (const each of records) {
      const record = asOf(each, clockAt(now));
      if (!this.#isWanted(record, missedDelete, clockAt(now))) continue;
      copy.put(record);
      this.#sharedKeys.add(record.key);
      this.hasChanged = true;
      this.#hasNewClear ||= prefixIn(record.key) !== undefined;
    }
    copy.receipts.merge(receipts, now);
  }

  #isWanted(record: StoreRecord, missedDelete: number, clockMs: number): boolean {
    const { records, versions } = this.#copy;
    const own = records.get(record.key, clockMs);
    if (own !== undefined) this.#sharedKeys.add(record.key);
    if (records.isCleared(record)) return false;
    if (own === undefined || records.isCleared(own))
      return this.#survivesLack(record, versions, missedDelete);
    return prevails({ record, versions: this.#source }, { record: own, versions });
  }

  /** Whether a record stays although the copy with that version vector lacks its key. */
  #survivesLack(record: StoreRecord, lacking: VersionVector, missedDelete: number): boolean {
    if (lacking.hasDropped(record)) return false;
    if (record.kind !== "value" || record.stamp > missedDelete) return true;
    this.doubtedKeys += 1;
    return false;
  }

  #finish(clockMs: number): void {
    const copy = this.#copy;
    const missedDelete = this.#source.latestDeleteMissedBy(copy.versions);
    for (const key of copy.records.keys()) {
      const isShared = this.#sharedKeys.has(key);
      if (isShared && !this.#hasNewClear) continue;
      const own = copy.records.get(key, clockMs) as StoreRecord;
      const isCleared = copy.records.isCleared(own);
      if (!isCleared && (isShared || this.#survivesLack(own, this.#source, missedDelete))) continue;
      copy.remove(own);
      this.hasChanged = true;
    }
    copy.absorb(this.#summary);
    copy.onExpiriesChecked();
  }
}

function nothingHeldBack(): { records: StoreRecord[]; receipts: Receipt[]; bytes: number } {
  return { records: [], receipts: [], bytes: 0 };
}

/** Of two versions of a key, exactly one prevails, whichever copy merges the other. */
function prevails(a: Side, b: Side): boolean {
  const hasReplaced = a.versions.hasSeen(b.record);
  if (hasReplaced !== b.versions.hasSeen(a.record)) return hasReplaced;
  if (refutesGuess(a, b) !== refutesGuess(b, a)) return refutesGuess(a, b);
  return compareVersions(a.record, b.record) > 0;
}

/** A copy that opened empty only guessed that a key was absent. A value from an older copy shows that it was not. */
function refutesGuess({ record, versions }: Side, { record: guess }: Side): boolean {
  const isFromOlderCopy = (record.guessedSince || versions.since) < guess.guessedSince;
  return record.kind === "value" && isFromOlderCopy;
}
