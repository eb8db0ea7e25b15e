// The ids of a stream's entries. An id is 16 bytes: the milliseconds and the sequence number, each with its most
// significant byte first. So ids compare as strings.

import { type Integer, MAX_INTEGER } from "../numbers.js";
import { uint32At, uint32Text } from "../packing.js";

export const ID_BYTES = 16;
export const HALF_BYTES = 8;
export const MIN_HALF = "\0".repeat(HALF_BYTES);
export const MAX_HALF = "\xff".repeat(HALF_BYTES);
export const MIN_ID = "\0".repeat(ID_BYTES);
export const MAX_ID = "\xff".repeat(ID_BYTES);

const MAX_TEXT_LENGTH = 127;
/** A number holds this many decimal digits exactly. */
const EXACT_DIGITS = 15;
const UNSIGNED = /^[ \t-\r]*([+-]?)(\d+)$/;
const PLAIN_NEGATIVE = /^-[1-9]/;

/** Encodes an unsigned integer of 64 bits. */
export function halfOf(value: Integer): string {
  if (typeof value === "number") return uint32Text(value / 2 ** 32) + uint32Text(value >>> 0);
  return uint32Text(Number(value >> 32n)) + uint32Text(Number(BigInt.asUintN(32, value)));
}

export function halfAt(bytes: string, at: number): Integer {
  const high = uint32At(bytes, at);
  const low = uint32At(bytes, at + 4);
  return high < 2 ** 21 ? high * 2 ** 32 + low : (BigInt(high) << 32n) + BigInt(low);
}

/** Prints the id with which `bytes` begins. */
export function idText(bytes: string): string {
  return `${halfAt(bytes, 0)}-${halfAt(bytes, HALF_BYTES)}`;
}

/** Reads `ms-sequence`, or `ms`, to which it adds `defaultSequence`. Returns undefined for anything else. */
export function parseId(text: string, defaultSequence = MIN_HALF): string | undefined {
  if (text.length > MAX_TEXT_LENGTH) return undefined;
  const dash = text.indexOf("-");
  const time = parseHalf(dash < 0 ? text : text.slice(0, dash));
  const sequence = dash < 0 ? defaultSequence : parseHalf(text.slice(dash + 1));
  return time === undefined || sequence === undefined ? undefined : time + sequence;
}

/** Adds `step` to an id or to a half. Returns undefined if the result is out of range. */
export function stepped(bytes: string, step: 1 | -1): string | undefined {
  const carrying = step === 1 ? 255 : 0;
  let at = bytes.length - 1;
  while (at >= 0 && bytes.charCodeAt(at) === carrying) at -= 1;
  if (at < 0) return undefined;
  const start = bytes.slice(0, at) + String.fromCharCode(bytes.charCodeAt(at) + step);
  return start.padEnd(bytes.length, step === 1 ? "\0" : "\xff");
}

function parseHalf(text: string): string | undefined {
  const [, sign, digits] = UNSIGNED.exec(text) ?? [];
  if (digits === undefined) return undefined;
  if (sign !== "-" && digits.length <= EXACT_DIGITS) return halfOf(Number(digits));
  const size = BigInt(digits);
  if (size >= 2n ** 64n) return undefined;
  // Redis rejects a plain negative integer. It passes any other text to C's `strtoull`, in which negatives wrap around.
  if (PLAIN_NEGATIVE.test(text) && size <= MAX_INTEGER + 1n) return undefined;
  return halfOf(sign === "-" ? BigInt.asUintN(64, -size) : size);
}
