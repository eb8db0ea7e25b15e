// What one copy has seen, which tells a record that it has dropped from one that it never had. This is the
// observed-remove rule of dotted version vectors. A term is a run of changes by one holder, without a rollback.
//
// A copy that serves although it may have missed changes begins a fork. Its mark is that of a term without changes,
// whose number is its own stamp. So every release passes it on, and the copies that lack it are not part of the fork.
// A second such mark dates it: that term's number is the time at which the copy first served.
//
// Invariant: if `hasSeen(record)`, the copy has that record, or it was replaced, or a holder has dropped it.

import { assert } from "../../../base/core/assert.js";
import { isBelowFloor, NO_TERM } from "../compat/floor.js";
import type { TermMark, VectorSummary } from "../model/store-frames.js";
import type { RecordVersion, StoreRecord } from "../model/store-record.js";
import { lastChangeOf } from "../model/store-record.js";

export const MAX_TERMS = 1_024;
/** This many terms stay even if no record has them any more, for the sake of old copies. */
const RECENT_TERMS = 128;

type Mark = { -readonly [Field in keyof TermMark]: TermMark[Field] };

type Extent =
  /** The copy has never had all records, so its lack of one proves nothing. */
  | "partial"
  /** It once had all records. */
  | "whole"
  /** It is whole, but the shard is known to have gone on without it, and without all that it has merged. */
  | "old";

/** The version vector of one copy. */
export class VersionVector {
  #extent: Extent = "partial";
  /** The stamp at which the copy, or the oldest one that it descends from, opened empty. */
  since = Infinity;
  /** Whether it was known then that other copies had existed. */
  wasLost = false;
  /** The highest stamp that the copy has dropped. It judges the records that have no term. */
  #floor = 0;
  /** Terms that ended until this stamp may have been dropped from the table. */
  #foldedUntil = 0;
  /** The stamp of its latest fork, or 0. */
  latestFork = 0;
  /** By term. */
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

  /** Whether this copy has had every change that the other's marks cover. */
  includes({ isComplete, since, marks, isOld }: VectorSummary): boolean {
    if (this.isOld && !isOld) return false;
    if (!isComplete || since < this.since || marks === undefined) return false;
    // A leaver's recent copy would otherwise bring back the terms that were dropped since, at each deploy.
    const isRecent = isOld && marks.some(({ seen }) => seen > this.#foldedUntil);
    const ofUnknownTerm = isRecent ? this.#foldedUntil : 0;
    return marks.every(({ term, seen }) => seen <= (this.#seenOf(term) || ofUnknownTerm));
  }

  /** For a key that the copy lacks: whether it has dropped that record. */
  hasDropped(record: StoreRecord): boolean {
    if (this.hasSeen(record)) return true;
    const floor = record.term === NO_TERM ? this.#floor : this.#seenOf(NO_TERM);
    return isBelowFloor(record, this.since, floor);
  }

  /** The stamp of the latest forgotten delete that the other copy has missed, or 0. It may have been of any key. */
  latestDeleteMissedBy(other: VersionVector): number {
    // A process that has run as a cluster of its own must not empty the cluster that it joins, nor the reverse.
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

  /** Whether the record is from before the terms that this copy remembers. It has probably seen it, but cannot tell. */
  hasFolded(record: RecordVersion): boolean {
    if (record.term === NO_TERM || this.#marks.has(record.term)) return false;
    return record.stamp > this.since && lastChangeOf(record) <= this.#foldedUntil;
  }

  /** Whether the copies were together after the terms that this one has dropped. It has then seen their records. */
  sharesRecentTerm(other: VersionVector): boolean {
    return [...other.#marks.values()].some(
      ({ term, seen }) => seen > this.#foldedUntil && this.#marks.has(term),
    );
  }

  isFork(stamp: number): boolean {
    return stamp !== 0 && this.#seenOf(stamp) === stamp;
  }

  /** The stamp from which this copy has gone on without changes that the other may have; Infinity if it has not. */
  forkFrom(other: VersionVector): number {
    const fork = this.#firstForkUnknownTo(other);
    const isOtherBetter = other.since <= this.since && other.#firstForkUnknownTo(this) > fork;
    return isOtherBetter ? fork : Infinity;
  }

  /** The stamp must be just above those of the copy, so that the fork of an older copy has a lower one. */
  beginFork(stamp: number, servedAt: number): void {
    this.#extent = "whole";
    this.see(stamp, stamp);
    if (servedAt > stamp) this.see(servedAt, stamp);
  }

  /** The stamp at which a fork first served. One of release 0.5.0 has no date, and counts from its own stamp. */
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

  /** The copy must have had every earlier change of the term. */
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

  /** To be called once this copy has merged all records of the other. */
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

  /** Drops old terms that no value has, and old forks on which none rests. A dropped term counts as unseen. */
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

  /** Oldest first. The latest forgotten delete stays, because it stands in for those of the dropped terms. */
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
