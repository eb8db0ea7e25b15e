// Records which changes a copy has seen. This distinguishes a record that the copy has dropped from a record that it
// never had (the observed-remove rule of dotted version vectors). A term is a run of changes by one holder, without a
// rollback. The vector has one entry (a mark) for each term: the timestamp up to which the copy has seen that term.
//
// A copy that serves although it may have missed changes begins a fork. A fork is encoded as the mark of an empty term
// whose number equals its timestamp. Every library version therefore passes the mark on, and a copy without the mark is
// not part of the fork. A second mark dates the fork: its term number is the time at which the copy first served.
//
// Invariant: if `hasSeen(record)`, then the copy has that record, or the record was replaced, or a holder has dropped
// it.

import { assert } from "../../../base/core/assert.js";
import { isBelowFloor, NO_TERM } from "../compat/floor.js";
import type { TermMark, VectorSummary } from "../model/store-frames.js";
import type { RecordVersion, StoreRecord } from "../model/store-record.js";
import { lastChangeOf } from "../model/store-record.js";

export const MAX_TERMS = 1_024;
/**
 * This many recent version vector entries are kept even if no record belongs to them, so that outdated copies can still
 * be merged correctly.
 */
const RECENT_TERMS = 128;

type Mark = { -readonly [Field in keyof TermMark]: TermMark[Field] };

type Extent =
  /** The copy has never had all records, so a record's absence does not imply a delete. */
  | "partial"
  /** The copy had all records at some time. */
  | "whole"
  /**
   * The copy was complete, but is known to be outdated: the shard has continued without this copy, and without any copy
   * that was merged into it.
   */
  | "old";

/** The version vector of one copy. */
export class VersionVector {
  #extent: Extent = "partial";
  /** The timestamp at which this copy, or the oldest copy that it descends from, opened empty. */
  since = Infinity;
  /**
   * Whether this copy opened empty after a known data loss, which means that earlier copies of the shard were known to
   * have existed.
   */
  wasLost = false;
  /**
   * The highest timestamp of any record that the copy has dropped. Records from library version 0.3.0 have no version
   * vector entries, so they are compared with this timestamp instead.
   */
  #floor = 0;
  /** Version vector entries that ended at or before this timestamp may have been pruned from `#marks`. */
  #foldedUntil = 0;
  /** The timestamp at which this copy last began to serve although it was outdated (a fork), or 0. */
  latestFork = 0;
  /** The version vector's entries, keyed by term: the ID of one holder's uninterrupted run of writes. */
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

  /** Whether this copy has seen every change that the other copy's version vector covers. */
  includes({ isComplete, since, marks, isOld }: VectorSummary): boolean {
    if (this.isOld && !isOld) return false;
    if (!isComplete || since < this.since || marks === undefined) return false;
    // If the other copy is outdated but recent, treat the entries that this vector has pruned as seen. Otherwise every
    // deploy would merge a leaving member's copy, and so restore the pruned entries.
    const isRecent = isOld && marks.some(({ seen }) => seen > this.#foldedUntil);
    const ofUnknownTerm = isRecent ? this.#foldedUntil : 0;
    return marks.every(({ term, seen }) => seen <= (this.#seenOf(term) || ofUnknownTerm));
  }

  /**
   * Whether the copy has dropped this record, as opposed to never having had it. Meaningful only if the copy lacks the
   * key.
   */
  hasDropped(record: StoreRecord): boolean {
    if (this.hasSeen(record)) return true;
    const floor = record.term === NO_TERM ? this.#floor : this.#seenOf(NO_TERM);
    return isBelowFloor(record, this.since, floor);
  }

  /**
   * The timestamp of the latest delete that the other copy has missed and whose tombstone this copy has purged, or 0.
   * The key of that delete is unknown.
   */
  latestDeleteMissedBy(other: VersionVector): number {
    // Ignore missed deletes if one copy began as a separate cluster. Otherwise, when a lone process joins a cluster,
    // the deletes of either side could empty the other side.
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
   * Whether both version vectors have a common entry that is later than all entries that this vector has pruned. If so,
   * this copy has seen the other copy's records that belong to the pruned entries.
   */
  sharesRecentTerm(other: VersionVector): boolean {
    return [...other.#marks.values()].some(
      ({ term, seen }) => seen > this.#foldedUntil && this.#marks.has(term),
    );
  }

  isFork(stamp: number): boolean {
    return stamp !== 0 && this.#seenOf(stamp) === stamp;
  }

  /**
   * Returns the timestamp at which this copy began to serve although it lacked changes that the other copy may have.
   * Returns Infinity if that never happened.
   */
  forkFrom(other: VersionVector): number {
    const fork = this.#firstForkUnknownTo(other);
    const isOtherBetter = other.since <= this.since && other.#firstForkUnknownTo(this) > fork;
    return isOtherBetter ? fork : Infinity;
  }

  /**
   * Records that this outdated copy begins to serve, which forks the shard's history. `stamp` must be just above the
   * copy's timestamps, so that a copy with older data forks at a lower timestamp.
   */
  beginFork(stamp: number, servedAt: number): void {
    this.#extent = "whole";
    this.see(stamp, stamp);
    if (servedAt > stamp) this.see(servedAt, stamp);
  }

  /**
   * Returns the time at which an outdated copy first served, given the timestamp `fork` that was recorded for that
   * event. Library version 0.5.0 does not record the time, so for its copies the result is `fork` itself.
   */
  firstServedAt(fork: number): number {
    const dates = [...this.#marks.values()].filter(
      ({ term, seen }) => seen === fork && term > fork,
    );
    return dates.length > 0 ? Math.min(...dates.map(({ term }) => term)) : fork;
  }

  markOld(): void {
    if (this.isComplete) this.#extent = "old";
  }

  beginEmpty(since: number, wasLost: boolean): void {
    if (!this.isComplete) this.#extent = "whole";
    this.since = since;
    this.wasLost = wasLost;
  }

  /**
   * Advances the version vector's entry for `term` (one holder's run of writes) to the timestamp `stamp`. The copy must
   * have received every earlier change of that term.
   */
  see(term: number, stamp: number): void {
    if (stamp > this.#seenOf(term)) this.#markOf(term).seen = stamp;
    if (term === stamp) this.latestFork = Math.max(this.latestFork, stamp);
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
   * Prunes the version vector's old entries. An entry is kept if one of `values` belongs to its term, or depends on the
   * fork that it records (a fork is an outdated copy starting to serve). The writes of a pruned entry count as unseen.
   */
  fold(values: Iterable<StoreRecord>): void {
    if (this.#marks.size <= 2 * RECENT_TERMS) return;
    const terms = new Set<number>();
    const forks = new Set<number>();
    for (const { term, guessedSince } of values) {
      terms.add(term);
      if (this.isFork(guessedSince)) forks.add(guessedSince);
    }
    for (const mark of this.#oldMarks())
      if (!terms.has(mark.term) && !forks.has(mark.seen)) this.#drop(mark);
  }

  #firstForkUnknownTo(other: VersionVector): number {
    const terms = [...this.#marks.keys()];
    return Math.min(...terms.filter((term) => this.isFork(term) && !other.isFork(term)));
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
   * Returns the version vector entries that may be pruned, oldest first. The entry with the latest purged delete is
   * never pruned, because it stands in for the purged deletes of all pruned entries.
   */
  #oldMarks(): Mark[] {
    const marks = [...this.#marks.values()].sort((a, b) => endOf(a) - endOf(b));
    const latestDelete = marks.reduce((a, b) => (a.forgotten > b.forgotten ? a : b));
    return marks.slice(0, -RECENT_TERMS).filter((mark) => mark !== latestDelete);
  }

  #drop(mark: Mark): void {
    this.#marks.delete(mark.term);
    if (mark.term === this.latestFork) this.latestFork = 0;
    this.#foldedUntil = Math.max(this.#foldedUntil, endOf(mark));
  }
}

function endOf({ seen, forgotten }: TermMark): number {
  return Math.max(seen, forgotten);
}
