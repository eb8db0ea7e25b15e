// A value of the type sorted set. This layout is part of the stored format.
//
// Sequence 0 is a `NameMap` from each member to its score. Sequence 1 is the ranking: each item is a score followed by
// the member, and the items are sorted by bytes.
//
// A score is the eight bytes of a double, most significant first. A negative score has all its bits inverted, and any
// other only its sign bit, so the texts sort as the numbers do. Negative zero is stored as zero.

import { uint32At, uint32Text } from "../packing.js";
import { compareTexts, mapped, type Steps, sorted } from "../steps.js";
import { type Entry, NameMap } from "./name-map.js";
import type { Sequence } from "./sequence.js";
import type { Value } from "./value.js";

/** A text that sorts after every member, because its character is not a byte. */
export const AFTER_MEMBERS = "\u0100";
const SCORE_BYTES = 8;
const SIGN_BIT = 0x80_00_00_00;
const DOUBLE = new DataView(new ArrayBuffer(SCORE_BYTES));

export type Scored = readonly [member: string, score: number];

/** A view of a value. It has no state, so it is cheap to create. */
export class SortedSet {
  readonly #scores: NameMap;
  readonly #ranking: Sequence;

  constructor(value: Value) {
    this.#scores = new NameMap(value);
    this.#ranking = value.sequence(1);
  }

  get size(): number {
    return this.#ranking.size;
  }

  get(member: string): number | undefined {
    const text = this.#scores.get(member);
    return text === undefined ? undefined : decodeScore(text);
  }

  rankOf(member: string): number | undefined {
    const text = this.#scores.get(member);
    return text === undefined ? undefined : this.#ranking.rankOf(text + member);
  }

  /** Counts the entries that have a lower score, or the same score and a lower member. */
  countBefore(score: number, member: string): number {
    return this.#ranking.rankOf(encodeScore(score) + member);
  }

  /** Returns the score at a rank from 0 to below `size`. */
  scoreAt(rank: number): number {
    return decodeScore(this.#ranking.at(rank) as string);
  }

  /** Returns the members from the rank `start`, which must not be negative, to before `end`. */
  members(start: number, end: number): string[] {
    return this.#ranking.slice(start, end).map(memberIn);
  }

  /** Like {@link members}, with the scores. */
  entries(start: number, end: number): Scored[] {
    return this.#ranking.slice(start, end).map(scoredIn);
  }

  /** Like {@link entries}, for a range of any length. `add` appends what the caller makes of an entry. */
  collect<Item>(
    start: number,
    end: number,
    add: (found: Item[], entry: Scored) => unknown,
  ): Steps<Item[]> {
    return this.#ranking.collect<Item>(start, end, (found, item) => add(found, scoredIn(item)));
  }

  /** `old` must be the member's current score, as {@link get} returns it. */
  set(member: string, score: number, old: number | undefined): void {
    const ranking = this.#ranking;
    const text = encodeScore(score);
    const item = text + member;
    if (old !== undefined) ranking.splice(this.countBefore(old, member), 1);
    ranking.splice(ranking.rankOf(item), 0, [item]);
    this.#scores.set(member, text);
  }

  /** Fills an empty sorted set. The entries may come in any order, and their members must differ. */
  *fill(entries: readonly Scored[]): Steps {
    const texts = yield* mapped(entries, ([member, score]): Entry => [member, encodeScore(score)]);
    yield* this.#scores.fill(texts);
    const items = yield* mapped(texts, ([member, text]) => text + member);
    yield* this.#ranking.pushAll(yield* sorted(items, compareTexts));
  }

  /** Returns whether the member existed. */
  delete(member: string): boolean {
    const text = this.#scores.delete(member);
    if (text === undefined) return false;
    this.#ranking.splice(this.#ranking.rankOf(text + member), 1);
    return true;
  }

  /** Removes the entries from the rank `start` to before `end`. Both must be from 0 to `size`. */
  *remove(start: number, end: number): Steps {
    yield* this.#scores.deleteAll(this.members(start, end));
    this.#ranking.splice(start, end - start);
  }
}

/** Reads the score at the start of a text. */
export function decodeScore(text: string): number {
  const high = uint32At(text, 0);
  const mask = high < SIGN_BIT ? -1 : 0;
  DOUBLE.setInt32(0, high ^ (mask | SIGN_BIT));
  DOUBLE.setInt32(4, uint32At(text, 4) ^ mask);
  return DOUBLE.getFloat64(0);
}

/** The order of the ranking. */
export function compareScored(a: Scored, b: Scored): number {
  if (a[1] !== b[1]) return a[1] < b[1] ? -1 : 1;
  return compareTexts(a[0], b[0]);
}

function encodeScore(score: number): string {
  DOUBLE.setFloat64(0, score === 0 ? 0 : score);
  const mask = score < 0 ? -1 : 0;
  return uint32Text(DOUBLE.getInt32(0) ^ (mask | SIGN_BIT)) + uint32Text(DOUBLE.getInt32(4) ^ mask);
}

function memberIn(item: string): string {
  return item.slice(SCORE_BYTES);
}

export function scoredIn(item: string): Scored {
  return [memberIn(item), decodeScore(item)];
}
