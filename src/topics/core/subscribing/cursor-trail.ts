// Tracks the cursor of each event that a subscriber reads. A cursor is serialized in advance only when that is cheap.
// Otherwise it is serialized when the application asks for it.

import type { LogId } from "../model/topic-frames.js";
import type { Position, TopicPositions } from "./topic-positions.js";

/**
 * A subscriber's position changes are logged on top of a snapshot, and computing a cursor replays them all. To limit
 * that cost, a new snapshot is taken, but only after at least this many changes.
 */
const MIN_MOVES = 256;

/**
 * After a subscriber has read at least this many consecutive messages from one log, its cursors may be serialized with
 * a faster method. That method reuses the cursor's text as a template, and fills in only the log's sequence number.
 */
const MIN_RUN = 32;
const DIGITS = "0123456789abcdefghijklmnopqrstuvwxyz";

/** Serializes cursors that differ only in one log's sequence number, at the cost of one string concatenation each. */
class CursorTemplate {
  readonly #before: string;
  /**
   * The precomputed endings of the cursor text, one for each base-36 digit. Each consists of the sequence number's last
   * digit and the text that follows it.
   */
  readonly #ends: string[];
  #high = -1;
  #start = "";

  constructor(before: string, after: string) {
    this.#before = before;
    this.#ends = Array.from(DIGITS, (digit) => digit + after);
  }

  textAt(next: number): string {
    const high = Math.floor(next / DIGITS.length);
    if (high !== this.#high) {
      this.#high = high;
      this.#start = `${this.#before}~${high === 0 ? "" : high.toString(36)}`;
    }
    return this.#start + this.#ends[next - high * DIGITS.length];
  }
}

/**
 * A snapshot of a subscriber's positions in all logs (`from`), and the position changes recorded since that snapshot
 * (`moves`).
 */
interface Stretch {
  readonly from: TopicPositions;
  readonly moves: Position[];
}

/**
 * A snapshot of how far a subscriber has read in each publisher's log. The positions are computed only on demand,
 * because there can be many publishers.
 */
export class Cursor {
  readonly #stretch: Stretch;
  readonly #count: number;
  readonly #log: LogId | undefined;
  readonly #next: number;

  constructor(stretch: Stretch, log: LogId | undefined, next: number) {
    this.#stretch = stretch;
    this.#count = stretch.moves.length;
    this.#log = log;
    this.#next = next;
  }

  get positions(): TopicPositions {
    const positions = this.#stretch.from.copy();
    for (const move of this.#stretch.moves.slice(0, this.#count)) positions.moveTo(move);
    if (this.#log !== undefined) positions.moveTo({ log: this.#log, next: this.#next });
    return positions;
  }

  toString(): string {
    return this.positions.toString();
  }
}

/**
 * Records how a subscriber's positions in its logs advance, so that the cursor of any earlier moment can be serialized
 * later.
 */
export class Trail {
  #stretch: Stretch;
  /**
   * The latest position change: the log, and the next sequence number to read in it. A further change in the same log
   * overwrites these fields.
   */
  #log: LogId | undefined;
  #next = 0;
  /** How many times in a row the position has advanced in the same log, `#log`. */
  #run = 0;
  #template: CursorTemplate | undefined;

  constructor(from: TopicPositions) {
    this.#stretch = { from, moves: [] };
  }

  get cursor(): Cursor {
    return new Cursor(this.#stretch, this.#log, this.#next);
  }

  /**
   * The current cursor. It is returned as text once the subscriber has read enough consecutive messages of one log to
   * make a text template worthwhile. Until then it is returned as a `Cursor`, which is serialized on demand.
   */
  get place(): Cursor | string {
    const { from, moves } = this.#stretch;
    if (this.#log !== undefined && this.#run >= MIN_RUN + from.size + moves.length) {
      const [before = "", after] = this.cursor.positions.textAround(this.#log);
      if (after !== undefined) this.#template = new CursorTemplate(before, after);
      this.#run = Number.NEGATIVE_INFINITY;
    }
    return this.#template?.textAt(this.#next) ?? this.cursor;
  }

  moveTo(log: LogId, next: number): void {
    const isSameLog = log === this.#log || isEqual(log, this.#log);
    if (!isSameLog || next === 0) this.#endRun();
    this.#run += 1;
    if (!isSameLog && this.#log !== undefined) {
      const { from, moves } = this.#stretch;
      if (moves.length < Math.max(MIN_MOVES, from.size))
        moves.push({ log: this.#log, next: this.#next });
      else this.compact();
    }
    this.#log = log;
    this.#next = next;
  }

  /**
   * Folds the recorded position changes into a new snapshot. This frees the memory of any positions that have been
   * removed since the previous snapshot.
   */
  compact(): void {
    this.#stretch = { from: this.cursor.positions, moves: [] };
    this.#log = undefined;
    this.#endRun();
  }

  #endRun(): void {
    this.#run = 0;
    this.#template = undefined;
  }
}

function isEqual(a: LogId, b: LogId | undefined): boolean {
  return (
    a.generation === b?.generation &&
    a.origin === b.origin &&
    a.topic === b.topic &&
    a.isDirect === b.isDirect
  );
}
