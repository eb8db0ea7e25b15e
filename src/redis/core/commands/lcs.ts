// LCS: the longest common subsequence of two strings.

import { textOf } from "../data/text.js";
import { indexOf } from "../numbers.js";
import { fail, failSyntax, Refusal, type Reply } from "../replies.js";
import type { Args } from "./command.js";
import type { Session } from "./session.js";

/** Filling the table blocks the primary. Within this limit, the length of a subsequence also fits in 16 bits. */
const MAX_CELLS = 30_000_000;
/** Redis's table has four bytes in each cell, and at most 512 MiB. */
const REDIS_MAX_CELLS = 2 ** 27;
const FLAGS = ["len", "idx", "withmatchlen"];

/** A part of the subsequence that is contiguous in both strings. */
interface Match {
  readonly aStart: number;
  readonly bStart: number;
  readonly length: number;
}

function inputOf(db: Session, key: string): string {
  const value = db.find(key);
  if (value === undefined) return "";
  if (value.type !== "string") fail("The specified keys must contain string values");
  return textOf(value);
}

function optionsOf(words: readonly string[]): { flags: Set<string>; minLength: number } {
  const flags = new Set<string>();
  let minLength = 0;
  for (let at = 0; at < words.length; at += 1) {
    const word = (words[at] as string).toLowerCase();
    if (word === "minmatchlen") {
      at += 1;
      minLength = indexOf(words[at] ?? failSyntax());
    } else if (FLAGS.includes(word)) flags.add(word);
    else failSyntax();
  }
  if (flags.has("len") && flags.has("idx"))
    fail("If you want both the length and indexes, please just use IDX.");
  return { flags, minLength };
}

/** Returns the length of the subsequence for each pair of prefixes, with one row for each prefix of `a`. */
function tableOf(a: string, b: string): Uint16Array {
  const width = b.length + 1;
  const cellCount = (a.length + 1) * width;
  if (cellCount > REDIS_MAX_CELLS)
    fail("Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len");
  if (cellCount > MAX_CELLS)
    throw new Refusal("LCS of over 30 million pairs of bytes", "compare shorter strings");
  const table = new Uint16Array(cellCount);
  for (let row = 1; row <= a.length; row += 1) {
    const code = a.charCodeAt(row - 1);
    for (let column = 1; column < width; column += 1) {
      const at = row * width + column;
      table[at] =
        code === b.charCodeAt(column - 1)
          ? (table[at - width - 1] as number) + 1
          : Math.max(table[at - width] as number, table[at - 1] as number);
    }
  }
  return table;
}

/** Returns the matches from the last to the first. Among subsequences of equal length, it picks the one Redis does. */
function matchesOf(a: string, b: string): Match[] {
  const table = tableOf(a, b);
  const width = b.length + 1;
  const matches: Match[] = [];
  let [row, column] = [a.length, b.length];
  while (row > 0 && column > 0) {
    let length = 0;
    while (length < Math.min(row, column) && a[row - length - 1] === b[column - length - 1])
      length += 1;
    const at = row * width + column;
    if (length > 0) {
      row -= length;
      column -= length;
      matches.push({ aStart: row, bStart: column, length });
    } else if ((table[at - width] as number) > (table[at - 1] as number)) row -= 1;
    else column -= 1;
  }
  return matches;
}

export function lcs(db: Session, [aKey, bKey, ...words]: Args): Reply {
  const [a, b] = [inputOf(db, aKey), inputOf(db, bKey)];
  const { flags, minLength } = optionsOf(words);
  const matches = matchesOf(a, b);
  const parts = matches.map(({ aStart, length }) => a.slice(aStart, aStart + length));
  const common = parts.reverse().join("");
  if (!flags.has("idx")) return flags.has("len") ? common.length : common;
  const ranges = matches
    .filter(({ length }) => length >= minLength)
    .map(({ aStart, bStart, length }): Reply => {
      const both = [aStart, bStart].map((start) => [start, start + length - 1]);
      return flags.has("withmatchlen") ? [...both, length] : both;
    });
  return { type: "map", items: ["matches", ranges, "len", common.length] };
}
