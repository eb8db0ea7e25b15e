// The commands for sorted sets.

import { type Args, type Cell, type KeyCommand, type KeyCommands, read, write } from "./cell.js";
import { randomPairs, removeNames, scanItems, sliceOf } from "./collections.js";
import { countOf, doubleOf, doubleReply, doubleText, indexOf, scoreOf } from "./numbers.js";
import { fail, failSyntax, flatten, pairsOf, Refusal, type Reply } from "./replies.js";
import type { Entry, SortedSet } from "./sorted-set.js";

type Order = "rising" | "falling";
/** Finds a range in a sorted set: the rising ranks of its first entry and of the entry after its last. */
type Range = (zset: SortedSet) => readonly [from: number, to: number];

function byRank(first: string, last: string, order: Order = "rising"): Range {
  const [start, end] = [indexOf(first), indexOf(last)];
  return ({ size }) => {
    const [from = 0, to = 0] = sliceOf(start, end, size).map((rank) => Math.min(rank, size));
    return order === "rising" ? [from, to] : [size - to, size - from];
  };
}

function byScore(first: string, last: string, order: Order = "rising"): Range {
  const [min, max] = order === "falling" ? [last, first] : [first, last];
  const [low, high] = [boundOf(min), boundOf(max)];
  return (zset) => {
    const from = zset.countBelow(([, score]) => (min[0] === "(" ? score <= low : score < low));
    const to = zset.countBelow(([, score]) => (max[0] === "(" ? score < high : score <= high));
    return [from, Math.max(from, to)];
  };
}

/** Returns up to `count` entries of a range in the given order, after skipping `offset` of them. */
function entriesOf(
  cell: Cell,
  range: Range,
  order: Order = "rising",
  offset = 0,
  count = Infinity,
): Entry[] {
  const zset = cell.read("zset");
  const [from, to] = range(zset);
  const length = Math.min(count, to - from - offset);
  if (length <= 0 || offset < 0) return [];
  if (order === "rising") return zset.ranking.slice(from + offset, from + offset + length);
  return zset.ranking.slice(to - offset - length, to - offset).reverse();
}

function boundOf(text: string): number {
  const digits = text.replace(/^\(/, "");
  const bound = digits === "" ? 0 : doubleOf(digits.replace(/^[ \t-\r]+/, ""));
  return Number.isNaN(bound) ? fail("min or max is not a float") : bound;
}

function withScores(entries: Iterable<Entry>): [string, Reply][] {
  return Array.from(entries, ([member, score]) => [member, doubleReply(score)]);
}

/** ZSCAN prints a whole score without an exponent, as Redis does for a small sorted set. */
function scannedScore(score: number): string {
  const isWhole = Number.isInteger(score) && Math.abs(score) <= 2 ** 62;
  return isWhole ? String(BigInt(score)) : doubleText(score);
}

function scoreReply(cell: Cell, member: string): Reply {
  const score = cell.read("zset").get(member);
  return score === undefined ? null : doubleReply(score);
}

interface RangeOptions {
  by?: typeof byRank;
  order?: Order;
  hasScores?: true;
  limit?: number[];
}

/** Parses the options of ZRANGE. `fixed` has the options that an older command implies, such as ZREVRANGE. */
function rangeOptionsOf(words: string[], fixed: RangeOptions): RangeOptions {
  const options = { ...fixed };
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    const name = word.toLowerCase();
    if (name === "withscores") options.hasScores = true;
    else if (name === "limit" && words.length >= 2) options.limit = words.splice(0, 2).map(indexOf);
    else if (name === "rev" && !options.order) options.order = "falling";
    else if (name === "byscore" && !options.by) options.by = byScore;
    else if (name === "bylex" && !options.by)
      throw new Refusal("ZRANGE with BYLEX", "read all members, and filter them");
    else failSyntax();
  }
  return options;
}

function range(fixed: RangeOptions): KeyCommand {
  return read(-4, (cell, [first, last, ...words]) => {
    const { by = byRank, order, hasScores, limit = [] } = rangeOptionsOf(words, fixed);
    const [offset = 0, count = -1] = limit;
    if (by === byRank && count !== -1) failSyntax();
    const skipped = by === byScore ? offset : 0;
    const entries = entriesOf(
      cell,
      by(first, last, order),
      order,
      skipped,
      count < 0 ? Infinity : count,
    );
    if (hasScores) return { type: "pairs", items: flatten(withScores(entries)) };
    return entries.map(([member]) => member);
  });
}

function remove(cell: Cell, entries: readonly Entry[]): number {
  // Remove from the end, so that each removal shifts as few entries of the ranking as possible.
  const members = entries.map(([member]) => member).reverse();
  return removeNames(cell, "zset", members);
}

function rank(order: Order): KeyCommand {
  return read(3, (cell, [wanted]) => {
    const zset = cell.read("zset");
    const rank = zset.rankOf(wanted);
    if (rank === undefined) return null;
    return order === "rising" ? rank : zset.size - 1 - rank;
  });
}

function pop(order: Order): KeyCommand {
  return write(-2, (cell, [given, ...extra]: readonly string[]) => {
    if (extra.length > 0) failSyntax();
    const count = countOf(given ?? "1");
    const entries = entriesOf(cell, ({ size }) => [0, size], order, 0, count);
    remove(cell, entries);
    const items = flatten(withScores(entries));
    return given === undefined ? items : { type: "pairs", items };
  });
}

function add(cell: Cell, args: readonly string[]): Reply {
  const flagCount = args.findIndex((word) => !/^(nx|xx|gt|lt|ch|incr)$/i.test(word));
  if (flagCount < 0 || (args.length - flagCount) % 2 === 1) failSyntax();
  const flags = new Set(args.slice(0, flagCount).map((word) => word.toLowerCase()));
  const pairs = pairsOf(args.slice(flagCount));
  const conditionCount = ["nx", "gt", "lt"].filter((flag) => flags.has(flag)).length;
  if (conditionCount > 1 || (flags.has("nx") && flags.has("xx")))
    fail("XX, GT, LT and NX options at the same time are not compatible");
  if (flags.has("incr") && pairs.length > 1)
    fail("INCR option supports a single increment-element pair");
  const entries = pairs.map(([score, member]): Entry => [member, scoreOf(score)]);
  let count = 0;
  let score: number | undefined;
  for (const [member, given] of entries) {
    const old = cell.read("zset").get(member);
    const next = nextScore(old, given, flags);
    score = next;
    if (next === undefined || next === old) continue;
    // Redis stores no negative zero.
    cell.edit("zset", (zset) => zset.set(member, next + 0));
    if (old === undefined || flags.has("ch")) count += 1;
  }
  if (!flags.has("incr")) return count;
  return score === undefined ? null : doubleReply(score);
}

/** Returns the score that ZADD gives a member, or undefined if a flag excludes the change. */
function nextScore(old: number | undefined, given: number, flags: Set<string>): number | undefined {
  if (flags.has(old === undefined ? "xx" : "nx")) return undefined;
  if (old === undefined) return given;
  const score = flags.has("incr") ? old + given : given;
  if (Number.isNaN(score)) fail("resulting score is not a number (NaN)");
  return (flags.has("gt") && score <= old) || (flags.has("lt") && score >= old) ? undefined : score;
}

export const SORTED_SET_COMMANDS: KeyCommands = {
  zcard: read(2, (cell) => cell.read("zset").size),
  zscore: read(3, (cell, [member]) => scoreReply(cell, member)),
  zmscore: read(-3, (cell, members) => members.map((member) => scoreReply(cell, member))),
  zcount: read(4, (cell, [min, max]) => {
    const [from, to] = byScore(min, max)(cell.read("zset"));
    return to - from;
  }),
  zrank: rank("rising"),
  zrevrank: rank("falling"),
  zrange: range({}),
  zrevrange: range({ by: byRank, order: "falling" }),
  zrangebyscore: range({ by: byScore, order: "rising" }),
  zrevrangebyscore: range({ by: byScore, order: "falling" }),
  zscan: read(-3, (cell, args) =>
    scanItems(args, () =>
      cell.read("zset").ranking.map(([member, score]) => [member, scannedScore(score)]),
    ),
  ),
  zrandmember: read(-2, (cell, args) =>
    randomPairs(cell, args, "withscores", () => withScores(cell.read("zset").entries)),
  ),
  zadd: write(-4, add),
  zincrby: write(4, (cell, args: Args) => add(cell, ["incr", ...args])),
  zrem: write(-3, (cell, members) => removeNames(cell, "zset", members)),
  zremrangebyrank: write(4, (cell, [first, last]) =>
    remove(cell, entriesOf(cell, byRank(first, last))),
  ),
  zremrangebyscore: write(4, (cell, [min, max]) =>
    remove(cell, entriesOf(cell, byScore(min, max))),
  ),
  zpopmin: pop("rising"),
  zpopmax: pop("falling"),
};
