// What the commands for several kinds of collection share: ranges, scans, random choices and pops from several keys.

import { globTest } from "../../../base/core/glob.js";
import { randomIndex } from "../../../base/core/random.js";
import { type Entry, NameMap } from "../data/name-map.js";
import type { Value } from "../data/value.js";
import { LIMITS } from "../limits.js";
import { doubleOf, indexOf, integerIn, integerOf, MAX_INTEGER } from "../numbers.js";
import { fail, failSyntax, flatten, pairsOf, Refusal, type Reply } from "../replies.js";
import { Blocked, type Wait } from "./command.js";
import type { Session } from "./session.js";

/** Whether Redis would keep a new value with this content in a listpack or an intset. */
export function isCompact(db: Session, value: Value, type: "hash" | "set" | "zset"): boolean {
  const { thresholds } = db.host;
  const map = new NameMap(value);
  const limit =
    type === "set" ? "set-max-intset-entries" : (`${type}-max-listpack-entries` as const);
  if (map.size > thresholds[limit]) return false;
  for (let index = 0; index < map.size; index += 1) {
    const [name, text] = map.at(index);
    const fits =
      type === "set"
        ? integerIn(name) !== undefined
        : Math.max(name.length, type === "hash" ? text.length : 0) <=
          thresholds[`${type}-max-listpack-value`];
    if (!fits) return false;
  }
  return true;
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
  for (const [given, value] of pairsOf(words)) {
    const name = given.toLowerCase();
    if (name === "match") options.match = value;
    else if (name === "count" && indexOf(value) >= 1) options.count = indexOf(value);
    else if (name === "type" && allowsType) options.type = value.toLowerCase();
    else failSyntax();
  }
  return words.length % 2 === 1 ? failSyntax() : options;
}

/** HSCAN, SSCAN and ZSCAN. `itemsOf` converts the matching entries of one step to the items of the reply. */
export function scanCollection(
  db: Session,
  type: "hash" | "set" | "zset",
  [key = "", given = "", ...words]: readonly string[],
  itemsOf: (entries: Entry[]) => Reply[],
): Reply {
  const start = cursorOf(given);
  const value = db.get(key, type);
  if (value === undefined) return ["0", []];
  const { match, count } = scanOptionsOf(words, false);
  const matches = patternTest(match);
  const map = new NameMap(value);
  // As in Redis, a compact collection is returned in one step.
  const isWhole = start === 0 && (map.size <= count || isCompact(db, value, type));
  const { cursor, entries } = isWhole
    ? { cursor: 0, entries: map.entries() }
    : map.scan(start, count);
  return [String(cursor), itemsOf(entries.filter(([name]) => matches(name)))];
}

/** Parses the count of a command such as SRANDMEMBER. Like Redis, it rejects -2^63, which cannot be negated. */
export function signedCountOf(text: string): number {
  if (integerOf(text) >= -MAX_INTEGER) return indexOf(text);
  fail(`value is out of range, value must between -${MAX_INTEGER} and ${MAX_INTEGER}`);
}

/** Picks `count` different entries of a hash, a set or a sorted set. A negative count allows repetitions. */
export function sample({ random }: Session, value: Value | undefined, count: number): Entry[] {
  if (value === undefined) return [];
  const map = new NameMap(value);
  const { size } = map;
  if (count >= size) return map.entries();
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
export function timeoutOf(text: string): number {
  const seconds = doubleOf(text);
  if (Number.isNaN(seconds)) fail("timeout is not a float or out of range");
  const timeoutMs = Math.ceil(1_000 * seconds);
  // In Redis, a timeout beyond 64 bits overflows to a negative one.
  return timeoutMs < 0 || timeoutMs >= 2 ** 63 ? fail("timeout is negative") : Math.abs(timeoutMs);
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
