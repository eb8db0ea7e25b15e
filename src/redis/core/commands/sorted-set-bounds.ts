// Parses the bounds of a range of a sorted set, by rank, by score or by member, and finds the range's ranks.

import { AFTER_MEMBERS, type SortedSet } from "../data/sorted-set.js";
import { doubleOf, indexOf } from "../numbers.js";
import { fail } from "../replies.js";
import { sliceOf } from "./collections.js";

/** Redis keeps a sorted set of up to this many members in a plain list, which shows in some replies. */
export const MAX_LISTED_MEMBERS = 128;

/** The rising ranks of a range's first entry, and of the entry after its last. `start` is at most `end`. */
export type Span = readonly [start: number, end: number];
/** Finds a range. `offset` is the number of its entries that the caller will skip. */
export type Range = (zset: SortedSet, offset: number) => Span;
/** Parses two bounds. If `isReverse`, the first one is at the high end. */
export type RangeParser = (first: string, last: string, isReverse: boolean) => Range;

export const EMPTY_SPAN: Span = [0, 0];

export function byRank(first: string, last: string, isReverse: boolean): Range {
  const start = indexOf(first);
  const end = indexOf(last);
  return ({ size }) => {
    const span = sliceOf(start, end, size);
    return isReverse ? mirrored(span, size) : span;
  };
}

export function byScore(first: string, last: string, isReverse: boolean): Range {
  const min = isReverse ? last : first;
  const max = isReverse ? first : last;
  const low = scoreBoundOf(min);
  const high = scoreBoundOf(max);
  return (zset) => {
    const start = zset.countBefore(low, min[0] === "(" ? AFTER_MEMBERS : "");
    const end = zset.countBefore(high, max[0] === "(" ? "" : AFTER_MEMBERS);
    return [start, Math.max(start, end)];
  };
}

export function byLex(first: string, last: string, isReverse: boolean): Range {
  const low = lexBoundOf(isReverse ? last : first, "(");
  const high = lexBoundOf(isReverse ? first : last, "[");
  return (zset, offset) => {
    const { size } = zset;
    const lowScore = zset.scoreAt(0);
    const highScore = zset.scoreAt(size - 1);
    if (lowScore !== highScore && size <= MAX_LISTED_MEMBERS)
      return walkedSpan(zset.members(0, size), low, high, isReverse, offset);
    const start = zset.countBefore(lowScore, low);
    return [start, Math.max(start, zset.countBefore(highScore, high))];
  };
}

/** Converts between rising and falling ranks. */
export function mirrored([start, end]: Span, size: number): Span {
  return [size - end, size - start];
}

/** Returns the part of a text that C's string functions see. */
export function beforeNul(text: string): string {
  const end = text.indexOf("\0");
  return end < 0 ? text : text.slice(0, end);
}

function scoreBoundOf(text: string): number {
  // Valkey reads an empty bound as 0.
  const bound = doubleOf(beforeNul(text[0] === "(" ? text.slice(1) : text) || "0");
  return Number.isNaN(bound) ? fail("min or max is not a float") : bound;
}

/**
 * Converts a lexicographic bound to the lowest text that is not before it. `after` is the bracket that places the bound
 * after its member: `(` for a minimum, and `[` for a maximum.
 */
function lexBoundOf(text: string, after: "(" | "["): string {
  if (text[0] === after) return `${text.slice(1)}\0`;
  if (text[0] === "(" || text[0] === "[") return text.slice(1);
  const sign = beforeNul(text);
  if (sign === "-") return "";
  return sign === "+" ? AFTER_MEMBERS : fail("min or max not valid string range item");
}

/**
 * Finds a range by member where the scores differ, so the members are not in order. Redis calls the result unspecified,
 * but in a small set it is repeatable: the range runs from the first member within the bounds to the next beyond them.
 */
function walkedSpan(
  members: string[],
  low: string,
  high: string,
  isReverse: boolean,
  offset: number,
): Span {
  if ((members.at(-1) as string) < low || (members[0] as string) >= high) return EMPTY_SPAN;
  if (isReverse) members.reverse();
  const isBeyond = (member: string): boolean => (isReverse ? member < low : member >= high);
  const start = members.findIndex((member) => (isReverse ? member < high : member >= low));
  if (isBeyond(members[start] as string)) return EMPTY_SPAN;
  const beyond = members.findIndex((member, index) => index >= start + offset && isBeyond(member));
  const span: Span = [start, beyond < 0 ? members.length : beyond];
  return isReverse ? mirrored(span, members.length) : span;
}
