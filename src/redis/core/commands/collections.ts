// What the commands for several kinds of collection share: ranges, scans, random choices and pops from several keys.

import { globTest } from "../../../base/core/glob.js";
import { randomIndex } from "../../../base/core/random.js";
import { Hash } from "../data/hash.js";
import { type Entry, NameMap } from "../data/name-map.js";
import { TYPES, type Type } from "../data/stored-format.js";
import type { Value } from "../data/value.js";
import { LIMITS } from "../limits.js";
import { indexOf, integerIn, integerOf, longDoubleOf, MAX_INTEGER } from "../numbers.js";
import { fail, failSyntax, flatten, Refusal, type Reply } from "../replies.js";
import { Blocked, type Wait } from "./command.js";
import type { Session } from "./session.js";

/** Returns the encoding that Valkey would give a new value with this content, unless that is a hash table. */
export function compactEncodingOf(
  db: Session,
  value: Value,
  type: "hash" | "set" | "zset",
): "intset" | "listpack" | undefined {
  const { thresholds } = db.host;
  const map = new NameMap(value);
  const isEvery = (limit: number, test: (entry: Entry) => boolean): boolean =>
    map.size <= limit && map[Symbol.iterator]().every(test);
  const isInteger = ([name]: Entry): boolean => integerIn(name) !== undefined;
  if (type === "set" && isEvery(thresholds["set-max-intset-entries"], isInteger)) return "intset";
  const isShort = ([name, text]: Entry): boolean =>
    Math.max(name.length, type === "hash" ? text.length : 0) <=
    thresholds[`${type}-max-listpack-value`];
  return isEvery(thresholds[`${type}-max-listpack-entries`], isShort) ? "listpack" : undefined;
}

/** Converts an inclusive range, whose negative indexes count from the end, to a start and an end within `length`. */
export function sliceOf(start: number, end: number, length: number): [number, number] {
  const from = Math.min(length, Math.max(0, start < 0 ? start + length : start));
  return [from, Math.min(length, Math.max(from, (end < 0 ? end + length : end) + 1))];
}

export function checkPattern(pattern: string): void {
  // The length of a pattern bounds the time of a match.
  if (pattern.length > LIMITS.patternBytes)
    throw new Refusal("a pattern of over 4 KiB", "shorten it");
}

export function patternTest(pattern: string): (name: string) => boolean {
  checkPattern(pattern);
  // As in Redis, the pattern `*` matches the empty name, and no other pattern of stars does.
  return pattern === "*" ? () => true : globTest(pattern);
}

export function cursorOf(text: string): number {
  const [, sign, digits] = /^[ \t-\r]*([+-]?)(\d+)$/.exec(text) ?? fail("invalid cursor");
  const cursor = BigInt((digits as string).slice(0, 100));
  return cursor < (sign === "-" ? 1n : 2n ** 64n) ? Number(cursor) : fail("invalid cursor");
}

export interface ScanOptions {
  match: string;
  count: number;
  type?: Type;
  /** False after NOVALUES or NOSCORES. */
  hasTexts: boolean;
}

/** The options that leave out the texts, with the type that allows each. */
const NAMES_ONLY = new Map<string, Type>([
  ["novalues", "hash"],
  ["noscores", "zset"],
]);

/** `scanned` is the type of the scanned collection, or undefined for the keys of a database. */
export function scanOptionsOf(words: readonly string[], scanned?: Type): ScanOptions {
  const options: ScanOptions = { match: "*", count: 10, hasTexts: true };
  for (let at = 0; at < words.length; at += 1) {
    const name = (words[at] as string).toLowerCase();
    const next = (): string => words[++at] ?? failSyntax();
    const allowing = NAMES_ONLY.get(name);
    if (name === "match") options.match = next();
    else if (name === "count") options.count = Math.max(0, indexOf(next())) || failSyntax();
    else if (name === "type" && scanned === undefined) options.type = typeNamed(next());
    else if (allowing === undefined) failSyntax();
    else if (allowing === scanned) options.hasTexts = false;
    else fail(`${name.toUpperCase()} option can only be used in ${allowing[0]?.toUpperCase()}SCAN`);
  }
  return options;
}

function typeNamed(name: string): Type {
  return TYPES.find((type) => type === name.toLowerCase()) ?? fail(`unknown type name '${name}'`);
}

/** HSCAN, SSCAN and ZSCAN. `itemsOf` converts the matching entries of one step to the items of the reply. */
export function scanCollection(
  db: Session,
  type: "hash" | "set" | "zset",
  [key = "", given = "", ...words]: readonly string[],
  itemsOf: (entries: Entry[], hasTexts: boolean, value: Value) => Reply[],
): Reply {
  const start = cursorOf(given);
  const value = db.get(key, type);
  if (value === undefined) return ["0", []];
  const { match, count, hasTexts } = scanOptionsOf(words, type);
  const matches = patternTest(match);
  const map = new NameMap(value);
  // As in Redis, a compact collection is returned in one step.
  const isWhole =
    start === 0 && (map.size <= count || compactEncodingOf(db, value, type) !== undefined);
  const { cursor, entries } = isWhole
    ? { cursor: 0, entries: map.entries() }
    : map.scan(start, count);
  return [
    String(cursor),
    itemsOf(
      entries.filter(([name]) => matches(name)),
      hasTexts,
      value,
    ),
  ];
}

/** Parses the count of a command such as SRANDMEMBER. Like Redis, it rejects -2^63, which cannot be negated. */
export function signedCountOf(text: string): number {
  if (integerOf(text) >= -MAX_INTEGER) return indexOf(text);
  fail(`value is out of range, value must between -${MAX_INTEGER} and ${MAX_INTEGER}`);
}

/** Picks `count` different entries of a hash, a set or a sorted set. A negative count allows repetitions. */
export function sample(
  { random, nowMs }: Session,
  value: Value | undefined,
  count: number,
): Entry[] {
  if (value === undefined) return [];
  const map = liveEntriesOf(value, nowMs);
  const { size } = map;
  if (count >= size || size === 0) return map.entries();
  if (-count > LIMITS.randomItems)
    throw new Refusal("over a million random items", "ask for fewer");
  if (count < 0) return Array.from({ length: -count }, () => map.at(randomIndex(size, random)));
  // A partial Fisher-Yates shuffle that stores only the indexes that have moved.
  const moved = new Map<number, number>();
  return Array.from({ length: count }, (_, taken) => {
    const last = size - 1 - taken;
    const index = randomIndex(last + 1, random);
    const picked = moved.get(index) ?? index;
    moved.set(index, moved.get(last) ?? last);
    return map.at(picked);
  });
}

/** Expired fields are deleted within moments, so they are seldom in the way. */
function liveEntriesOf(value: Value, nowMs: number): Pick<NameMap, "size" | "at" | "entries"> {
  const hash = value.type === "hash" ? new Hash(value, nowMs) : undefined;
  if (!hash?.expiredCount) return new NameMap(value);
  const entries = hash.entries();
  return { size: entries.length, at: (index) => entries[index] as Entry, entries: () => entries };
}

/** HRANDFIELD and ZRANDMEMBER. `option` is the word that asks for the entries' texts too, which `replyOf` converts. */
export function randomEntries(
  db: Session,
  type: "hash" | "zset",
  [key = "", given, word, ...extra]: readonly string[],
  option: string,
  replyOf: (text: string) => Reply,
): Reply {
  if (given === undefined) return sample(db, db.get(key, type), 1)[0]?.[0] ?? null;
  const count = signedCountOf(given);
  if (word === undefined) return sample(db, db.get(key, type), count).map(([name]) => name);
  if (word.toLowerCase() !== option || extra.length > 0) failSyntax();
  if (Math.abs(count) >= 2 ** 62) fail("value is out of range");
  const entries = sample(db, db.get(key, type), count);
  return { type: "pairs", items: flatten(entries.map(([name, text]) => [name, replyOf(text)])) };
}

/** Parses a blocking command's timeout in seconds, and returns milliseconds. */
export function timeoutOf(db: Session, text: string): number {
  const seconds = longDoubleOf(text);
  if (Number.isNaN(seconds)) fail("timeout is not a float or out of range");
  return checkedTimeout(db.nowMs, Math.ceil(1_000 * seconds));
}

export function checkedTimeout(nowMs: number, timeoutMs: number): number {
  if (nowMs + timeoutMs >= 2 ** 63) fail("timeout is out of range");
  return timeoutMs < 0 ? fail("timeout is negative") : Math.abs(timeoutMs);
}

/** Passes the first of the keys that has items to `pop`, or blocks. */
export function popOrBlock(
  db: Session,
  type: "list" | "zset",
  wait: Omit<Wait, "line" | "supply">,
  pop: (value: Value) => Reply,
): Reply | Blocked {
  for (const key of wait.keys) {
    // As in Redis, a client goes on waiting if a key gets a value of another type.
    const value = db.isRetry ? db.find(key) : db.get(key, type);
    if (value?.type === type && db.mayTake(key, type, value.size)) return pop(value);
  }
  const supply = (later: Session, key: string): number => {
    const value = later.find(key);
    return value?.type === type ? value.size : 0;
  };
  return new Blocked({ ...wait, line: type, supply });
}

export interface MultiPop {
  readonly keys: readonly string[];
  /** Whether the command names the first of the two ends. */
  readonly isFirstEnd: boolean;
  readonly count: number;
}

/** Parses the words of LMPOP or ZMPOP from `numkeys` on. `ends` are the two names of the ends, in lower case. */
export function multiPopOf(
  [given = "", ...words]: readonly string[],
  ends: readonly [string, string],
): MultiPop {
  const keyCount = positiveOf(given, "numkeys should be greater than 0");
  const [end = "", option, count, ...extra] = words.slice(keyCount);
  if (!ends.includes(end.toLowerCase())) failSyntax();
  if (option !== undefined && (option.toLowerCase() !== "count" || count === undefined))
    failSyntax();
  const most = positiveOf(count ?? "1", "count should be greater than 0");
  if (extra.length > 0) failSyntax();
  return { keys: words.slice(0, keyCount), isFirstEnd: end.toLowerCase() === ends[0], count: most };
}

/** Parses an integer above 0. Anything else fails with `problem`. */
export function positiveOf(text: string, problem: string): number {
  const count = integerOf(text, problem);
  return count > 0n ? Number(count) : fail(problem);
}
