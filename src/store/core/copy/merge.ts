// Merges another copy into this member's, page by page. The other copy does not change meanwhile.
//
// Invariant: a copy's lack of a record removes it only if that copy has seen it, or if the removal is counted as
// a loss. The version vector grows only with the last page, so a merge that breaks off proves nothing.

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

/** Expiries differ this much only by the time that records take to arrive. */
export const SAME_EXPIRY_MS = 100;
const DISPUTED_EXPIRY_MS = 60_000;

/** The keys that a merge has dropped or changed without proof that this was right. */
export interface MergeLosses {
  /** A forgotten delete may have been theirs. */
  doubted: number;
  /** They come from an old copy, and the other no longer remembers their terms. */
  tooOld: number;
  /** Their latest write was a guess, which the other copy refutes. */
  undone: number;
  /** An old copy has added them to one that opened empty, and they may have been deleted in between. */
  revived: number;
  /** Two disks disagree on their lifetimes. */
  disputed: number;
}

/** One merge. */
export class Merge {
  /** Whether a record of the copy has changed. */
  hasChanged = false;
  readonly losses: MergeLosses = { doubted: 0, tooOld: 0, undone: 0, revived: 0, disputed: 0 };
  readonly #copy: Copy;
  #summary: Summary;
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

  add({ summary, records, receipts, isLast }: Page, now: number): void {
    // On the wire, the answer to an adoption also lacks the digest if it lacks the receipts.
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
    if (isLast || !versions.isComplete || isTooLarge) this.#takeHeldBack(now);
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

  #takeHeldBack(now: number): void {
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
      return this.#survivesLack(record, sourceSide, ownSide);
    const winner = winnerOf({ record, side: sourceSide }, { record: own, side: ownSide });
    if (winner.undoesGuess) this.losses.undone += 1;
    return winner.record === record;
  }

  #survivesLack(record: StoreRecord, having: Side, lacking: Side): boolean {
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
      if (!isCleared && (isShared || this.#survivesLack(own, ...sides))) continue;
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

/** Ranks the lifetimes of a copy. A doubtful one has no digest, and one from a disk depends on the time of day. */
function trustIn({ digest, isRecovered }: Pick<Summary, "digest" | "isRecovered">): number {
  return 2 * Number(!isRecovered) + Number(digest !== undefined);
}
