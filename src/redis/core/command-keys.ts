// Finds a command's keys among its words, by the key specifications in its record.

import type { KeySpec } from "./command-entry.js";
import type { CommandRecord } from "./command-records.js";
import { integerIn } from "./numbers.js";

export interface KeyArgument {
  readonly key: string;
  /** The flags of the key's specification, such as `RW`. */
  readonly flags: readonly string[];
}

/**
 * Returns the keys that the words name, or undefined if the words are malformed. A script, or a pattern of SORT, can use
 * other keys too.
 */
export function keysOf(record: CommandRecord, words: readonly string[]): KeyArgument[] | undefined {
  const found: KeyArgument[] = [];
  for (const spec of record.keySpecs) {
    if (spec.flags.includes("not_key")) continue;
    const keys = keysAt(spec, words);
    if (keys === undefined) return undefined;
    for (const key of keys) found.push({ key, flags: spec.flags });
  }
  return found;
}

function keysAt({ begin, find, flags }: KeySpec, words: readonly string[]): string[] | undefined {
  if (begin.type === "unknown" || find.type === "unknown")
    return flags.includes("OW") ? sortTargetIn(words) : [];
  let first = begin.type === "index" ? begin.index : indexAfter(begin, words);
  if (first === 0) return [];
  let last: number;
  if (find.type === "keynum") {
    const count = Number(integerIn(words[first + find.keynumidx] ?? ""));
    if (!(count >= 0)) return undefined;
    first += find.firstkey;
    last = first + (count - 1) * find.keystep;
  } else if (find.lastkey >= 0) last = first + find.lastkey;
  else last = first + Math.floor((words.length - first) / (find.limit || 1)) + find.lastkey;
  if (last >= words.length) return undefined;
  return words.slice(first, last + 1).filter((_, offset) => offset % find.keystep === 0);
}

/** Returns the index after a keyword, or 0. */
function indexAfter(
  { keyword, startfrom }: { keyword: string; startfrom: number },
  words: readonly string[],
): number {
  return words.findIndex((word, at) => at >= startfrom && word.toUpperCase() === keyword) + 1;
}

/** SORT's STORE has no fixed position, and the last one counts. */
function sortTargetIn(words: readonly string[]): string[] {
  let target: string[] = [];
  for (let at = 2; at < words.length; at += 1) {
    const option = words[at]?.toLowerCase();
    if (option === "store" && at + 1 < words.length) target = words.slice(at + 1, at + 2);
    else if (option === "by" || option === "get") at += 1;
    else if (option === "limit") at += 2;
  }
  return target;
}
