// The commands for sorted sets. A sorted set is a map from members to scores, which is sorted only when it is ranked.

import { type Args, type Cell, type KeyCommand, type KeyCommands, read, write } from "./cell.js";
import { randomPairs, removeNames, scanItems, sliceOf } from "./collections.js";
import { countOf, doubleOf, doubleReply, doubleText, indexOf, scoreOf } from "./numbers.js";
import { fail, failSyntax, flatten, pairsOf, Refusal, type Reply } from "./replies.js";

type Entry = readonly [member: string, score: number];
/** Selects entries of a sorted set, and returns them in order. */
type Range = (cell: Cell) => Entry[];
type Order = "rising" | "falling";

function ranking(cell: Cell, order: Order = "rising"): Entry[] {
  const entries = [...cell.read("zset")].sort((a, b) => a[1] - b[1] || (a[0] < b[0] ? -1 : 1));
  return order === "rising" ? entries : entries.reverse();
}

function byRank(first: string, last: string, order?: Order): Range {
  const [start, end] = [indexOf(first), indexOf(last)];
  return (cell) => ranking(cell, order).slice(...sliceOf(start, end, cell.read("zset").size));
}

function byScore(first: string, last: string, order?: Order): Range {
  const [min, max] = order === "falling" ? [last, first] : [first, last];
  const [low, high] = [boundOf(min), boundOf(max)];
  const isInside = ([, score]: Entry): boolean =>
    (min[0] === "(" ? score > low : score >= low) &&
    (max[0] === "(" ? score < high : score <= high);
  return (cell) => ranking(cell, order).filter(isInside);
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

/** Adds the options of ZRANGE to those that the name of an older command has fixed. */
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
    let entries = by(first, last, order)(cell);
    if (by === byScore) entries = offset < 0 ? [] : entries.slice(offset);
    if (count >= 0) entries = entries.slice(0, count);
    if (hasScores) return { type: "pairs", items: flatten(withScores(entries)) };
    return entries.map(([member]) => member);
  });
}

function remove(cell: Cell, entries: readonly Entry[]): number {
  const members = entries.map(([member]) => member);
  return removeNames(cell, "zset", members);
}

function rank(order: Order): KeyCommand {
  return read(3, (cell, [wanted]) => {
    const index = ranking(cell, order).findIndex(([member]) => member === wanted);
    return index < 0 ? null : index;
  });
}

function pop(order: Order): KeyCommand {
  return write(-2, (cell, [given, ...extra]: readonly string[]) => {
    if (extra.length > 0) failSyntax();
    const count = countOf(given ?? "1");
    const entries = ranking(cell, order).slice(0, count);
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
  zcount: read(4, (cell, [min, max]) => byScore(min, max)(cell).length),
  zrank: rank("rising"),
  zrevrank: rank("falling"),
  zrange: range({}),
  zrevrange: range({ by: byRank, order: "falling" }),
  zrangebyscore: range({ by: byScore, order: "rising" }),
  zrevrangebyscore: range({ by: byScore, order: "falling" }),
  zscan: read(-3, (cell, args) =>
    scanItems(args, () => ranking(cell).map(([member, score]) => [member, scannedScore(score)])),
  ),
  zrandmember: read(-2, (cell, args) =>
    randomPairs(cell, args, "withscores", () => withScores(cell.read("zset"))),
  ),
  zadd: write(-4, add),
  zincrby: write(4, (cell, args: Args) => add(cell, ["incr", ...args])),
  zrem: write(-3, (cell, members) => removeNames(cell, "zset", members)),
  zremrangebyrank: write(4, (cell, [first, last]) => remove(cell, byRank(first, last)(cell))),
  zremrangebyscore: write(4, (cell, [min, max]) => remove(cell, byScore(min, max)(cell))),
  zpopmin: pop("rising"),
  zpopmax: pop("falling"),
};
