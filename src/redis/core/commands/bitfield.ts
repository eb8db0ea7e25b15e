// BITFIELD and BITFIELD_RO, and the offsets of bits. Bit 0 is the most significant bit of a string's first byte.

import { checkLength, lengthOf, readRange, writeRange } from "../data/text.js";
import type { Value } from "../data/value.js";
import { indexOf, integerOf, narrowed } from "../numbers.js";
import { fail, failSyntax, type Reply } from "../replies.js";
import type { Args } from "./command.js";
import type { Session } from "./session.js";
import { REDIS_MAX_BYTES } from "./strings.js";

const OVERFLOWS = ["wrap", "sat", "fail"];
/** The number of words that follow each subcommand. */
const WORD_COUNTS: ReadonlyMap<string, number> = new Map([
  ["get", 2],
  ["set", 3],
  ["incrby", 3],
  ["overflow", 1],
]);

interface Field {
  readonly isSigned: boolean;
  readonly bits: number;
  readonly offset: number;
}

interface Operation {
  readonly name: string;
  readonly field: Field;
  readonly operand: bigint;
  readonly overflow: string;
}

/** Parses an offset that counts in units of `unitBits`. */
export function bitOffsetOf(text: string, unitBits = 1): number {
  const problem = "bit offset is not an integer or out of range";
  const offset = indexOf(text, problem) * unitBits;
  return offset >= 0 && offset < 8 * REDIS_MAX_BYTES ? offset : fail(problem);
}

function fieldOf(type: string, offset: string): Field {
  const problem =
    "Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.";
  const isSigned = type[0] === "i";
  const bits = indexOf(type.slice(1), problem);
  if ((!isSigned && type[0] !== "u") || bits < 1 || bits > (isSigned ? 64 : 63)) fail(problem);
  return {
    isSigned,
    bits,
    offset: offset[0] === "#" ? bitOffsetOf(offset.slice(1), bits) : bitOffsetOf(offset),
  };
}

function operationsOf(args: readonly string[]): Operation[] {
  const operations: Operation[] = [];
  let overflow = "wrap";
  for (let at = 1; at < args.length;) {
    const name = (args[at] as string).toLowerCase();
    const end = at + 1 + (WORD_COUNTS.get(name) ?? failSyntax());
    if (end > args.length) failSyntax();
    const [first = "", offset = "", operand = "0"] = args.slice(at + 1, end);
    if (name === "overflow") {
      overflow = first.toLowerCase();
      if (!OVERFLOWS.includes(overflow)) fail("Invalid OVERFLOW type specified");
    } else {
      const field = fieldOf(first, offset);
      operations.push({ name, field, operand: integerOf(operand), overflow });
    }
    at = end;
  }
  return operations;
}

function endOf({ offset, bits }: Field): number {
  return Math.ceil((offset + bits) / 8);
}

/** Returns the bytes that contain a field as one number, and how many of their bits follow the field. */
function surroundingsOf(value: Value, field: Field): { whole: bigint; shift: bigint } {
  const [start, end] = [Math.floor(field.offset / 8), endOf(field)];
  let whole = 0n;
  for (const byte of readRange(value, start, end).padEnd(end - start, "\0"))
    whole = (whole << 8n) | BigInt(byte.charCodeAt(0));
  return { whole, shift: BigInt(8 * end - field.offset - field.bits) };
}

function wrapped({ isSigned, bits }: Field, number: bigint): bigint {
  return isSigned ? BigInt.asIntN(bits, number) : BigInt.asUintN(bits, number);
}

function readField(value: Value, field: Field): bigint {
  const { whole, shift } = surroundingsOf(value, field);
  return wrapped(field, whole >> shift);
}

function writeField(value: Value, field: Field, number: bigint): void {
  const { whole, shift } = surroundingsOf(value, field);
  const start = Math.floor(field.offset / 8);
  let rest = whole ^ (BigInt.asUintN(field.bits, (whole >> shift) ^ number) << shift);
  let bytes = "";
  for (let left = endOf(field) - start; left > 0; left -= 1, rest >>= 8n)
    bytes = String.fromCharCode(Number(rest & 255n)) + bytes;
  writeRange(value, start, bytes);
}

/** Returns the number that SET or INCRBY stores, or undefined if it overflows under the rule FAIL. */
function resultOf({ name, field, operand, overflow }: Operation, old: bigint): bigint | undefined {
  // Redis reads the operand of an unsigned SET as unsigned, so a negative one overflows upwards.
  const given = field.isSigned ? operand : BigInt.asUintN(64, operand);
  const exact = name === "set" ? given : old + operand;
  const result = wrapped(field, exact);
  if (result === exact || overflow === "wrap") return result;
  if (overflow === "fail") return undefined;
  const max = (1n << BigInt(field.bits - Number(field.isSigned))) - 1n;
  if (exact > max) return max;
  return field.isSigned ? -max - 1n : 0n;
}

function readAll(db: Session, key: string, operations: readonly Operation[]): Reply {
  const value = db.get(key, "string");
  return operations.map(({ field }) => (value ? narrowed(readField(value, field)) : 0));
}

export function bitfieldReadOnly(db: Session, args: Args): Reply {
  const operations = operationsOf(args);
  if (operations.some(({ name }) => name !== "get"))
    fail("BITFIELD_RO only supports the GET subcommand");
  return readAll(db, args[0], operations);
}

export function bitfield(db: Session, args: Args): Reply {
  const operations = operationsOf(args);
  let length = 0;
  for (const { name, field } of operations)
    if (name !== "get") length = Math.max(length, endOf(field));
  if (length === 0) return readAll(db, args[0], operations);
  const found = db.get(args[0], "string");
  checkLength(length);
  const value = found ?? db.create(args[0], "string");
  // As in Redis, the string grows even for a write that then fails.
  const hasGrown = lengthOf(value) < length;
  if (hasGrown) writeRange(value, length - 1, "\0");
  let hasChanged = false;
  const replies: Reply[] = [];
  for (const operation of operations) {
    const { name, field } = operation;
    const old = readField(value, field);
    const result = name === "get" ? old : resultOf(operation, old);
    if (result === undefined) {
      replies.push(null);
      continue;
    }
    if (result !== old) writeField(value, field, result);
    hasChanged ||= result !== old || (hasGrown && name !== "get");
    replies.push(narrowed(name === "set" ? old : result));
  }
  if (hasChanged) db.changed(value, "setbit");
  return replies;
}
