// The commands that treat a string as an array of bits.

import { textOfBytes } from "../data/bytes.js";
import { checkLength, lengthOf, readRange, textOf, writeRange } from "../data/text.js";
import type { Value } from "../data/value.js";
import { exactOf, indexOf } from "../numbers.js";
import { fail, failSyntax, type Reply } from "../replies.js";
import { bitfield, bitfieldReadOnly, bitOffsetOf } from "./bitfield.js";
import type { Args, Commands } from "./command.js";
import type { Session } from "./session.js";
import { isReversed, replace, spanOf } from "./strings.js";

/** A long string is read in steps of this length. */
const STEP_BYTES = 8 * 1_024;
const OPERATORS = ["and", "or", "xor", "not"];
/** The number of ones in each byte. */
const ONES = Uint8Array.from(
  { length: 256 },
  (_, byte) => byte.toString(2).replaceAll("0", "").length,
);

/** Returns undefined beyond the end of the string. */
function byteAt(value: Value | undefined, index: number): number | undefined {
  const text = value === undefined ? "" : readRange(value, index, index + 1);
  return text === "" ? undefined : text.charCodeAt(0);
}

function getBit(db: Session, [key, given]: Args): Reply {
  const offset = bitOffsetOf(given);
  const byte = byteAt(db.get(key, "string"), offset >>> 3) ?? 0;
  return (byte >> (7 - (offset & 7))) & 1;
}

function setBit(db: Session, [key, given, bit]: Args): Reply {
  const offset = bitOffsetOf(given);
  if (bit !== "0" && bit !== "1") fail("bit is not an integer or out of range");
  const found = db.get(key, "string");
  const index = offset >>> 3;
  checkLength(index + 1);
  const mask = 0x80 >> (offset & 7);
  const stored = byteAt(found, index);
  const old = stored ?? 0;
  const byte = bit === "1" ? old | mask : old & ~mask;
  if (byte !== stored) {
    const value = found ?? db.create(key, "string");
    writeRange(value, index, String.fromCharCode(byte));
    db.changed(value, "setbit");
  }
  return Number((old & mask) !== 0);
}

/** Returns the number of bits in the unit of a range. */
function unitOf(word = "byte"): number {
  const unit = word.toLowerCase();
  if (unit === "bit") return 1;
  return unit === "byte" ? 8 : failSyntax();
}

/** Counts the ones from bit `from` to before bit `to`. */
function countOnes(value: Value, from: number, to: number): number {
  if (from >= to) return 0;
  const text = readRange(value, from >>> 3, Math.ceil(to / 8));
  let count = 0;
  for (let at = 0; at < text.length; at += 1) count += ONES[text.charCodeAt(at)] as number;
  const before = text.charCodeAt(0) >> (8 - (from & 7));
  const after = text.charCodeAt(text.length - 1) & (0x7f >> ((to - 1) & 7));
  return count - (ONES[before] as number) - (ONES[after] as number);
}

function bitCount(db: Session, args: Args): Reply {
  if (args.length > 4) failSyntax();
  const start = exactOf(args.at(1) ?? "0");
  const unit = unitOf(args.at(3));
  const end = exactOf(args.at(2) ?? "-1");
  const value = db.get(args[0], "string");
  if (value === undefined || isReversed(start, end)) return 0;
  const [from, to] = spanOf(start, end, (8 * lengthOf(value)) / unit);
  return countOnes(value, from * unit, to * unit);
}

/** Returns the position of the first such bit from bit `from` to before bit `to`, or -1. */
function findBit(value: Value, bit: number, from: number, to: number): number {
  const inversion = bit === 1 ? 0 : 0xff;
  const end = Math.ceil(to / 8);
  let mask = 0xff >> (from & 7);
  for (let start = from >>> 3; start < end; start += STEP_BYTES) {
    const text = readRange(value, start, Math.min(end, start + STEP_BYTES));
    for (let at = 0; at < text.length; at += 1, mask = 0xff) {
      const hits = (text.charCodeAt(at) ^ inversion) & mask;
      if (hits === 0) continue;
      const position = 8 * (start + at) + Math.clz32(hits << 24);
      return position < to ? position : -1;
    }
  }
  return -1;
}

function bitPosition(db: Session, args: Args): Reply {
  const bit = indexOf(args[1]);
  if (bit !== 0 && bit !== 1) fail("The bit argument must be 1 or 0.");
  if (args.length > 5) failSyntax();
  const start = indexOf(args.at(2) ?? "0");
  const unit = unitOf(args.at(4));
  const end = indexOf(args.at(3) ?? "-1");
  const value = db.get(args[0], "string");
  if (value === undefined) return bit === 1 ? -1 : 0;
  const [from, to] = spanOf(start, end, (8 * lengthOf(value)) / unit);
  if (from >= to) return -1;
  const position = findBit(value, bit, from * unit, to * unit);
  // Without a given end, the string counts as followed by zeros.
  return position < 0 && bit === 0 && args.length < 4 ? to * unit : position;
}

/** Combines a text into `bytes`. A shorter text counts as padded with zeros. */
function combine(bytes: Uint8Array, operator: string, text: string): void {
  const [isAnd, isOr] = [operator === "and", operator === "or"];
  for (let at = 0; at < text.length; at += 1) {
    const old = bytes[at] as number;
    const byte = text.charCodeAt(at);
    if (isAnd) bytes[at] = old & byte;
    else bytes[at] = isOr ? old | byte : old ^ byte;
  }
  if (isAnd) bytes.fill(0, text.length);
}

function bitOperation(db: Session, [given, target, ...keys]: Args): Reply {
  const operator = given.toLowerCase();
  if (!OPERATORS.includes(operator)) failSyntax();
  if (operator === "not" && keys.length > 1)
    fail("BITOP NOT must be called with a single source key.");
  const sources = keys.map((key) => db.get(key, "string"));
  let length = 0;
  for (const source of sources) if (source) length = Math.max(length, lengthOf(source));
  if (length === 0) {
    db.delete(target);
    return 0;
  }
  // NOT is an XOR with ones.
  const bytes = new Uint8Array(length).fill(operator === "and" || operator === "not" ? 0xff : 0);
  for (const source of sources) combine(bytes, operator, source ? textOf(source) : "");
  replace(db, target, textOfBytes(bytes));
  return length;
}

export const BITMAP_COMMANDS: Commands = {
  getbit: getBit,
  bitcount: bitCount,
  bitpos: bitPosition,
  bitfield_ro: bitfieldReadOnly,
  setbit: setBit,
  bitop: bitOperation,
  bitfield: bitfield,
};
