// Merges another copy into this member's copy, as it arrives in batches (pages). The other copy does not change during
// the merge.
//
// Invariant: a record that one copy lacks is removed only if that copy has seen it, or if the removal is counted as a
// loss. The version vector grows only with the last page, so an aborted merge marks nothing as seen.

import { HARMLESS_BYTES } from "../memory/memory-guard.js";
import type { Page, Receipt, Summary } from "../model/store-frames.js";
import { clockAt } from "../model/store-frames.js";
import type { StoreRecord } from "../model/store-record.js";
import { asOf, compareVersions, prefixIn, sizeOf } from "../model/store-record.js";
import type { Copy } from "./copy.js";
import type { Side } from "./precedence.js";
import { fateOf, sidesOf, winnerOf } from "./precedence.js";
import { sizeOfReceipt } from "./receipts.js";
import { VersionVector } from "./version-vector.js";

/**
 * Expiry times that differ by at most this much count as equal, because transfer delay alone explains the difference.
 */
export const SAME_EXPIRY_MS = 100;
const DISPUTED_EXPIRY_MS = 60_000;

/** Counts of the keys that a merge has dropped or changed without proof that this was correct. */
export interface MergeLosses {
  /**
   * The number of keys that were dropped because their copy missed a delete that may have been for them. That delete's
   * tombstone is already purged, so its key is unknown.
   */
  doubted: number;
  /**
   * The number of keys of an outdated copy that were dropped because they are too old. The other copy has pruned its
   * version vector, so it cannot tell whether it has deleted them.
   */
  tooOld: number;
  /**
   * The number of keys whose latest write was undone. The write had relied on a stale value or on the key's absence,
   * and the other copy has a change to the key that the write did not know of.
   */
  undone: number;
  /**
   * The number of keys that an outdated copy added to a copy that had opened empty. These keys may have been deleted
   * after the outdated copy was last in sync.
   */
  revived: number;
  /** Keys whose expiry times differ between two disks. */
  disputed: number;
}

/** The state of one merge in progress. */
export class Merge {
  /** Whether a record of the copy has changed. */
  hasChanged = false;
  readonly losses: MergeLosses = { doubted: 0, tooOld: 0, undone: 0, revived: 0, disputed: 0 };
  readonly #copy: Copy;
  #summary: Summary;
  readonly #source: VersionVector;
  /** The keys that both copies have. */
  readonly #sharedKeys = new Set<string>();
  /**
   * The received records and receipts (write results that deduplicate retries), buffered until the last batch arrives.
   * If the sender goes silent, a complete local copy may start to serve, and it must not then have records without
   * their receipts.
   */
  #heldBack = nothingHeldBack();
  #hasNewClear = false;

  constructor(copy: Copy, summary: Summary) {
    this.#copy = copy;
    this.#summary = summary;
    this.#source = VersionVector.from(summary);
  }

  add({ summary, records, receipts, isLast }: Page, now: number): void {
    // Update the other copy's digest from this frame. The summary with which the merge began has no digest if that
    // copy's stored write results did not fit into the summary's frame.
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
    const isTooLarge = held.bytes > HARMLESS_BYTES && usage.guard.isHeapShort;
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
    for (const each of records) {
      const record = this.#summary.isRecovered ? each : asOf(each, clockAt(now));
      if (!this.#isWanted(record, sides, clockAt(now))) continue;
      copy.put(record);
      this.#sharedKeys.add(record.key);
      this.hasChanged = true;
      this.#hasNewClear ||= prefixIn(record.key) !== undefined;
    }
    copy.receipts.merge(receipts, now);
  }

  #sides(): [own: Side, source: Side] {
    return sidesOf(this.#copy, { versions: this.#source, isRecovered: this.#summary.isRecovered });
  }

  #isWanted(stored: StoreRecord, [ownSide, sourceSide]: [Side, Side], clockMs: number): boolean {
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
    const fate = fateOf({ record, side: having }, lacking);
    if (fate !== "kept" && fate !== "dropped") this.losses[fate] += 1;
    return fate === "kept" || fate === "revived";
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
    copy.absorb(this.#summary);
  }
}

function nothingHeldBack(): { records: StoreRecord[]; receipts: Receipt[]; bytes: number } {
  return { records: [], receipts: [], bytes: 0 };
}

/**
 * Ranks how reliable a copy's expiry times are; higher is better. A copy loaded from disk ranks lowest, because its
 * times depend on the wall clock. A copy without a digest ranks lower than one with a digest, because its clock has
 * jumped.
 */
function trustIn({ digest, isRecovered }: Pick<Summary, "digest" | "isRecovered">): number {
  return 2 * Number(!isRecovered) + Number(digest !== undefined);
}
