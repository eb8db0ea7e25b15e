// What the commands for several kinds of collection share: ranges, scans and random choices.

import { globTest } from "../../base/core/glob.js";
import { randomIndex } from "../../base/core/random.js";
import type { Cell } from "./cell.js";
import { LIMITS } from "./limits.js";
import { indexOf, integerOf, MAX_INTEGER } from "./numbers.js";
import { fail, failSyntax, flatten, pairsOf, Refusal, type Reply } from "./replies.js";

/** The length of a pattern bounds the time of a match. */
const MAX_PATTERN_BYTES = 4_096;

/** Converts an inclusive range, whose negative indexes count from the end, to the arguments of `slice`. */
export function sliceOf(start: number, end: number, length: number): [number, number] {
  const from = Math.max(0, start < 0 ? start + length : start);
  return [from, Math.max(from, (end < 0 ? end + length : end) + 1)];
}

export function checkPattern(pattern: string): void {
  if (pattern.length > MAX_PATTERN_BYTES)
    throw new Refusal("a pattern of over 4 KiB", "shorten it");
}

export function patternTest(pattern: string): (name: string) => boolean {
  checkPattern(pattern);
  // As in Redis, the pattern `*` matches the empty name, and no other pattern of stars does.
  return pattern === "*" ? () => true : globTest(pattern);
}

export function cursorOf(text: string): number {
  const isCursor = /^([+-]?\d{1,20})?$/.test(text) && Math.abs(Number(text)) <= 2 ** 64;
  return isCursor ? Math.abs(Number(text)) : fail("invalid cursor");
}

export interface ScanOptions {
  match: string;
  count: number;
  type?: string;
}

export function scanOptionsOf(words: readonly string[], allowsType: boolean): ScanOptions {
  const options: ScanOptions = { match: "*", count: 10 };
  if (words.length % 2 === 1) failSyntax();
  for (const [given, value] of pairsOf(words)) {
    const name = given.toLowerCase();
    if (name === "match") options.match = value;
    else if (name === "count" && indexOf(value) >= 1) options.count = indexOf(value);
    else if (name === "type" && allowsType) options.type = value.toLowerCase();
    else failSyntax();
  }
  return options;
}

/** Returns all matching items in one step, as Redis does for a small collection. Each item begins with its name. */
export function scanItems(
  [cursor = "", ...words]: readonly string[],
  read: () => (readonly [string, ...string[]])[],
): Reply {
  cursorOf(cursor);
  const items = read();
  if (items.length === 0) return ["0", []];
  const matches = patternTest(scanOptionsOf(words, false).match);
  return ["0", items.filter(([name]) => matches(name)).flat()];
}

/** Parses the count of a command such as SRANDMEMBER. Like Redis, it rejects -2^63, which cannot be negated. */
export function signedCountOf(text: string): number {
  return integerOf(text) < -MAX_INTEGER ? fail("value is out of range") : indexOf(text);
}

/** Picks `count` different items. A negative count allows repetitions. */
export function sample<Item>({ random }: Cell, from: Iterable<Item>, count: number): Item[] {
  const items = [...from];
  if (count >= items.length || items.length === 0) return items;
  if (-count > LIMITS.randomItems) throw new Refusal("over 100,000 random items", "ask for fewer");
  if (count < 0)
    return Array.from({ length: -count }, () => items[randomIndex(items.length, random)] as Item);
  return Array.from({ length: count }, () => {
    const index = randomIndex(items.length, random);
    const item = items[index] as Item;
    items[index] = items.at(-1) as Item;
    items.pop();
    return item;
  });
}

/** HRANDFIELD and ZRANDMEMBER. `option` is the word that asks for the values too. */
export function randomPairs(
  cell: Cell,
  [given, word, ...extra]: readonly string[],
  option: string,
  read: () => Iterable<readonly [string, Reply]>,
): Reply {
  if (given === undefined) return sample(cell, read(), 1)[0]?.[0] ?? null;
  const count = signedCountOf(given);
  if (word === undefined) return sample(cell, read(), count).map(([name]) => name);
  if (word.toLowerCase() !== option || extra.length > 0) failSyntax();
  if (Math.abs(count) >= 2 ** 62) fail("value is out of range");
  return { type: "pairs", items: flatten(sample(cell, read(), count)) };
}

/** Removes the named items from a hash, a set or a sorted set, and returns how many it had. */
export function removeNames(
  cell: Cell,
  type: "hash" | "set" | "zset",
  names: readonly string[],
): number {
  const before = cell.read(type);
  if (!names.some((name) => before.has(name))) return 0;
  return cell.edit(type, (items) => names.filter((name) => items.delete(name)).length);
}
