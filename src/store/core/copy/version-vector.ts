// The version vector of a shard copy, which records which changes the copy has seen. It distinguishes a record that the
// copy has dropped from a record that the copy never had (the observed-remove rule of dotted version vectors).
//
// A term is a sequence of changes by one holder, without a rollback. The vector has one entry, called a mark, for each
// term. The mark is the timestamp up to which the copy has seen that term.
//
// Invariant: if `hasSeen(record)`, then the copy has that record, or the record was replaced, or a holder has dropped
// it.

import { assert } from "../../../base/core/assert.js";
import type { TermMark, VectorSummary } from "../model/store-frames.js";
import type { RecordVersion, StoreRecord } from "../model/store-record.js";
import { lastChangeOf } from "../model/store-record.js";
import { isBelowFloor, NO_TERM } from "./floor.js";

export const MAX_TERMS = 1_024;
/**
 * The number of most recent version vector entries that are never pruned, even if no stored record refers to them. They
 * are needed to merge outdated copies of the shard correctly.
 */
const RECENT_TERMS = 128;

type Mark = { -readonly [Field in keyof TermMark]: TermMark[Field] };

type Extent =
  /** The copy has never had all records, so a record's absence does not imply a delete. */
  | "partial"
  /** This copy of the shard has been complete at some point: it had all of the shard's records. */
  | "whole"
  /**
   * This copy of the shard was complete, but is known to be outdated. The shard has since been served from another
   * copy, which is neither this copy nor a copy that was merged into it.
   */
  | "old";

/** The version vector of one copy. */
export class VersionVector {
  #extent: Extent = "partial";
  /**
   * The timestamp at which this copy's history began: when this copy, or the oldest copy from which it got its data,
   * was created empty.
   */
  since = Infinity;
  /**
   * Whether this copy started empty because the shard's data was lost, and not because the shard was new. In that case,
   * earlier copies of the shard are known to have existed.
   */
  wasLost = false;
  /**
   * The highest timestamp of any record that this copy has dropped. It is used to decide whether a record from library
   * version 0.3.0 was dropped, because no version vector entry covers such records.
   */
  #floor = 0;
  /**
   * The timestamp up to which this version vector may be incomplete, because old entries have been pruned from
   * `#marks`.
   */
  #foldedUntil = 0;
  /**
   * The version vector's entries, keyed by term ID. A term is an uninterrupted sequence of writes by one holder of the
   * shard.
   */
  readonly #marks = new Map<number, Mark>();

  static from(summary: VectorSummary): VersionVector {
    const versions = new VersionVector();
    versions.absorb(summary);
    return versions;
  }

  get isComplete(): boolean {
    return this.#extent !== "partial";
  }

  get isOld(): boolean {
    return this.#extent === "old";
  }

  get summary(): VectorSummary {
    return {
      isComplete: this.isComplete,
      since: this.isComplete ? this.since : 0,
      floor: this.#floor,
      wasLost: this.wasLost,
      isOld: this.isOld,
      foldedUntil: this.#foldedUntil,
      marks: Array.from(this.#marks.values(), (mark) => ({ ...mark })),
    };
  }

  hasSeen(record: RecordVersion): boolean {
    return record.term !== NO_TERM && lastChangeOf(record) <= this.#seenOf(record.term);
  }

  /**
   * Whether this copy of the shard has seen every change that another copy has seen, according to their version
   * vectors.
   */
  includes({ isComplete, since, marks, isOld }: VectorSummary): boolean {
    if (this.isOld && !isOld) return false;
    if (!isComplete || since < this.since || marks === undefined) return false;
    // If the other copy is outdated, but has changes newer than everything that this vector has pruned, assume that we
    // have seen the pruned entries. Otherwise every deploy would merge a leaving member's copy, which would add the
    // pruned entries back.
    const isRecent = isOld && marks.some(({ seen }) => seen > this.#foldedUntil);
    const ofUnknownTerm = isRecent ? this.#foldedUntil : 0;
    return marks.every(({ term, seen }) => seen <= (this.#seenOf(term) || ofUnknownTerm));
  }

  /**
   * Whether this copy of the shard has removed the record, as opposed to never having received it. Meaningful only if
   * the copy lacks the record's key.
   */
  hasDropped(record: StoreRecord): boolean {
    if (this.hasSeen(record)) return true;
    const floor = record.term === NO_TERM ? this.#floor : this.#seenOf(NO_TERM);
    return isBelowFloor(record, this.since, floor);
  }

  /**
   * Returns the timestamp of the latest delete that the other copy has missed, or 0 if there is none. Only deletes
   * whose tombstones this copy has already purged are considered, so the deleted key is unknown.
   */
  latestDeleteMissedBy(other: VersionVector): number {
    // Report no missed delete if the two copies were created independently, in separate clusters. Otherwise, when a
    // lone process joins a cluster, the deletes on one side could wipe out the records of the other side.
    const younger = this.since > other.since ? this : other;
    if (this.since !== other.since && younger.isComplete && !younger.wasLost) return 0;
    let latest = 0;
    for (const { term, forgotten } of this.#marks.values()) {
      const mark = other.#marks.get(term);
      const known = mark === undefined ? other.#foldedUntil : endOf(mark);
      if (forgotten > known) latest = Math.max(latest, forgotten);
    }
    return latest;
  }

  /**
   * Whether the record is so old that its entry may have been pruned from this version vector. The copy has probably
   * seen such a record, but cannot be sure.
   */
  hasFolded(record: RecordVersion): boolean {
    if (record.term === NO_TERM || this.#marks.has(record.term)) return false;
    return record.stamp > this.since && lastChangeOf(record) <= this.#foldedUntil;
  }

  /**
   * Whether both version vectors share an entry that is newer than everything that this vector has pruned. If so, this
   * copy has seen the other copy's old records, although the entries that would prove it have been pruned.
   */
  sharesRecentTerm(other: VersionVector): boolean {
    return [...other.#marks.values()].some(
      ({ term, seen }) => seen > this.#foldedUntil && this.#marks.has(term),
    );
  }

  markOld(): void {
    if (this.isComplete) this.#extent = "old";
  }

  acceptOld(): void {
    if (this.isOld) this.#extent = "whole";
  }

  beginEmpty(since: number, wasLost: boolean): void {
    if (!this.isComplete) this.#extent = "whole";
    this.since = since;
    this.wasLost = wasLost;
  }

  /**
   * Records that this copy has seen the writes of `term` up to the timestamp `stamp`. A term is an uninterrupted
   * sequence of writes by one holder. The copy must have received every earlier write of that term.
   */
  see(term: number, stamp: number): void {
    if (stamp > this.#seenOf(term)) this.#markOf(term).seen = stamp;
  }

  raiseFloor(stamp: number): void {
    this.#floor = Math.max(this.#floor, stamp);
  }

  onDeleteForgotten(term: number, stamp: number): void {
    if (term === NO_TERM || stamp === 0) return;
    const mark = this.#markOf(term);
    mark.forgotten = Math.max(mark.forgotten, stamp);
  }

  /** Merges another copy's version vector. Call it only after all of that copy's records have been merged. */
  absorb(other: VectorSummary): void {
    if (!other.isComplete) return;
    this.#extent = other.isOld && this.#extent !== "whole" ? "old" : "whole";
    if (other.since < this.since) this.beginEmpty(other.since, other.wasLost);
    this.raiseFloor(other.floor);
    this.#foldedUntil = Math.max(this.#foldedUntil, other.foldedUntil);
    if (other.marks === undefined) this.see(NO_TERM, other.floor);
    for (const { term, seen, forgotten } of other.marks ?? []) {
      this.see(term, seen);
      this.onDeleteForgotten(term, forgotten);
    }
  }

  /**
   * Prunes old entries from the version vector. The writes that a pruned entry covered then count as unseen.
   *
   * An entry is kept while it covers the write of a record in `values`.
   */
  fold(values: Iterable<StoreRecord>): void {
    if (this.#marks.size <= 2 * RECENT_TERMS) return;
    const terms = new Set<number>();
    for (const { term } of values) terms.add(term);
    for (const mark of this.#oldMarks()) if (!terms.has(mark.term)) this.#drop(mark);
  }

  #seenOf(term: number): number {
    return this.#marks.get(term)?.seen ?? 0;
  }

  #markOf(term: number): Mark {
    const known = this.#marks.get(term);
    if (known !== undefined) return known;
    if (this.#marks.size >= MAX_TERMS)
      for (const old of this.#oldMarks().slice(0, RECENT_TERMS)) this.#drop(old);
    const mark = { term, seen: 0, forgotten: 0 };
    this.#marks.set(term, mark);
    assert(this.#marks.size <= MAX_TERMS, "the marks fit into a summary");
    return mark;
  }

  /**
   * Returns the version vector entries that may be pruned, oldest first. Each entry records its latest delete whose
   * tombstone was purged. The entry with the newest such delete is always kept, because its timestamp is an upper bound
   * for the deletes of the pruned entries.
   */
  #oldMarks(): Mark[] {
    const marks = [...this.#marks.values()].sort((a, b) => endOf(a) - endOf(b));
    const latestDelete = marks.reduce((a, b) => (a.forgotten > b.forgotten ? a : b));
    return marks.slice(0, -RECENT_TERMS).filter((mark) => mark !== latestDelete);
  }

  #drop(mark: Mark): void {
    this.#marks.delete(mark.term);
    this.#foldedUntil = Math.max(this.#foldedUntil, endOf(mark));
  }
}

function endOf({ seen, forgotten }: TermMark): number {
  return Math.max(seen, forgotten);
}

/** The timestamp at which a copy's history ends. */
export function latestOf(summary: VectorSummary): number {
  return Math.max(summary.since, ...marksOf(summary).map(({ seen }) => seen));
}

export function marksOf({ isComplete, marks = [] }: VectorSummary): readonly TermMark[] {
  return isComplete ? marks : [];
}
