// Reads and prints numbers as Redis does: integers of 64 bits, the scores of sorted sets, and the sums of INCRBYFLOAT.

import { doubleText } from "./double-text.js";
import { fail, type Reply } from "./replies.js";

export const MAX_INTEGER = 2n ** 63n - 1n;
const DATABASE_COUNT = 16;
const NOT_INTEGER = "value is not an integer or out of range";
const NOT_FLOAT = "value is not a valid float";
/** A number holds every integer of this many digits exactly. */
const SMALL_DIGITS = 15;
const ZERO_CODE = 48;
const INTEGER = /^(0|-?[1-9]\d{0,18})$/;
const INFINITY = /^[+-]?inf(inity)?$/i;
const DECIMAL = /^([+-]?)(?=\.?\d)(\d*)(?:\.(\d*))?(?:e([+-]?\d+))?$/i;
const HEXADECIMAL = /^([+-]?)0x(?=\.?[\da-f])([\da-f]*)(?:\.([\da-f]*))?(?:p([+-]?\d+))?$/i;
/** INCRBYFLOAT computes with C's `long double`, which has this precision and range on x86. */
const EXTENDED = { bits: 64, maxExponent: 16_384, minExponent: -16_445, maxLength: 5_119 };

/** An integer that is a bigint only if a number cannot hold it exactly. The two kinds compare correctly. */
export type Integer = number | bigint;

/** The number `mantissa` × 2 ^ `exponent`. */
type Extended = readonly [mantissa: bigint, exponent: number];

export function integerOf(text: string, problem = NOT_INTEGER): bigint {
  const value = INTEGER.test(text) ? BigInt(text) : fail(problem);
  return isInteger(value) ? value : fail(problem);
}

/** Like {@link integerOf}, but returns a number where that is exact. A short text needs no bigint at all. */
export function exactOf(text: string, problem = NOT_INTEGER): Integer {
  return smallIntegerOf(text) ?? narrowed(integerOf(text, problem));
}

/** Like {@link exactOf}, but returns undefined for a text that is no integer. */
export function integerIn(text: string): Integer | undefined {
  const small = smallIntegerOf(text);
  if (small !== undefined || !INTEGER.test(text)) return small;
  const value = BigInt(text);
  return isInteger(value) ? narrowed(value) : undefined;
}

function smallIntegerOf(text: string): number | undefined {
  const start = text[0] === "-" ? 1 : 0;
  if (text.length === start || text.length - start > SMALL_DIGITS) return undefined;
  if (text[start] === "0" && text.length > 1) return undefined;
  let size = 0;
  for (let at = start; at < text.length; at += 1) {
    const digit = text.charCodeAt(at) - ZERO_CODE;
    if (digit < 0 || digit > 9) return undefined;
    size = 10 * size + digit;
  }
  return start === 0 ? size : -size;
}

export function narrowed(value: bigint): Integer {
  return Number.isSafeInteger(Number(value)) ? Number(value) : value;
}

export function isInteger(value: bigint): boolean {
  return BigInt.asIntN(64, value) === value;
}

/** Reads an index or a count. Rounding is harmless beyond 2^53, because no collection is that long. */
export function indexOf(text: string, problem = NOT_INTEGER): number {
  return smallIntegerOf(text) ?? Number(integerOf(text, problem));
}

/** Reads an integer from 0 on. As in Redis, a text that is no integer fails with the same `problem`. */
export function countOf(text: string, problem = "value is out of range, must be positive"): number {
  const count = indexOf(text, problem);
  return count >= 0 ? count : fail(problem);
}

export function databaseOf(text: string): number {
  const index = indexOf(text);
  if (index !== (index | 0))
    fail("value is out of range, value must between -2147483648 and 2147483647");
  return index >= 0 && index < DATABASE_COUNT ? index : fail("DB index is out of range");
}

export function integerSum(a: Integer, b: Integer): Integer {
  if (typeof a === "number" && typeof b === "number" && Number.isSafeInteger(a + b)) return a + b;
  const sum = BigInt(a) + BigInt(b);
  return isInteger(sum) ? narrowed(sum) : fail("increment or decrement would overflow");
}

/** Reads a decimal number or an infinity. Returns NaN for anything else. */
export function doubleOf(text: string): number {
  const small = smallIntegerOf(text);
  if (small !== undefined) return small;
  if (DECIMAL.test(text)) return Number(text);
  if (!INFINITY.test(text)) return Number.NaN;
  return text[0] === "-" ? -Infinity : Infinity;
}

/** Like {@link doubleOf}, but also reads a hexadecimal number, as C's `strtold` does. */
export function longDoubleOf(text: string): number {
  const [, sign, whole, fraction = "", power = "0"] = HEXADECIMAL.exec(text) ?? [];
  if (whole === undefined) return doubleOf(text);
  const size = Number(`0x${whole}${fraction}`) * 2 ** (Number(power) - 4 * fraction.length);
  return sign === "-" ? -size : size;
}

export function scoreOf(text: string, problem = NOT_FLOAT): number {
  const score = doubleOf(text);
  const hasOverflowed = !Number.isFinite(score) && !INFINITY.test(text);
  const hasUnderflowed = score === 0 && /^[^e]*[1-9]/i.test(text);
  return hasOverflowed || hasUnderflowed ? fail(problem) : score;
}

export function doubleReply(value: number): Reply {
  return { type: "double", text: doubleText(value) };
}

function withoutZeros(digits: string): string {
  return digits.includes(".") ? digits.replace(/\.?0*$/, "") : digits;
}

/** Checks the increment of HINCRBYFLOAT, which Redis does before it looks at the key. */
export function checkFiniteFloat(text: string): void {
  if (extendedOf(text, NOT_FLOAT) === undefined) fail("value is NaN or Infinity");
}

/**
 * Adds two numbers with Redis's precision, and prints up to 17 decimals. So 0.1 + 0.2 is 0.3. If `a` is no number, it
 * fails with `problem`.
 */
export function floatSum(a: string, b: string, problem = NOT_FLOAT): string {
  const overflow = "increment would produce NaN or Infinity";
  const first = extendedOf(a, problem);
  const [bMantissa, bExponent] = extendedOf(b, NOT_FLOAT) ?? fail(overflow);
  const [aMantissa, aExponent] = first ?? fail(overflow);
  const low = Math.min(aExponent, bExponent);
  const sum = (aMantissa << BigInt(aExponent - low)) + (bMantissa << BigInt(bExponent - low));
  const [mantissa, exponent] = rounded(sum, 1n, low) ?? fail(overflow);
  const scaled = quotient(absolute(mantissa) * 10n ** 17n, 1n, exponent);
  const digits = String(scaled).padStart(18, "0");
  const sign = mantissa < 0n && scaled > 0n ? "-" : "";
  return `${sign}${digits.slice(0, -17)}${withoutZeros(`.${digits.slice(-17)}`)}`;
}

/** Returns undefined for an infinity. */
function extendedOf(text: string, problem: string): Extended | undefined {
  if (INFINITY.test(text)) return undefined;
  if (text.length > EXTENDED.maxLength) fail(problem);
  const decimal = DECIMAL.exec(text);
  const [, sign, whole, fraction = "", power = "0"] =
    decimal ?? HEXADECIMAL.exec(text) ?? fail(problem);
  const size = BigInt(`${decimal ? "" : "0x"}${whole}${fraction}`);
  if (size === 0n) return [0n, 0];
  const digits = sign === "-" ? -size : size;
  if (Math.abs(Number(power)) > 2 * EXTENDED.maxExponent) fail(problem);
  if (!decimal) return rounded(digits, 1n, Number(power) - 4 * fraction.length) ?? fail(problem);
  const tens = Number(power) - fraction.length;
  const scale = 10n ** BigInt(Math.abs(tens));
  return (tens < 0 ? rounded(digits, scale, 0) : rounded(digits * scale, 1n, 0)) ?? fail(problem);
}

/** Rounds `numerator` / `denominator` × 2 ^ `exponent` to a `long double`. Returns undefined if it is out of range. */
function rounded(numerator: bigint, denominator: bigint, exponent: number): Extended | undefined {
  const size = absolute(numerator);
  if (size === 0n) return [0n, 0];
  let shift = EXTENDED.bits - size.toString(2).length + denominator.toString(2).length;
  if (quotient(size, denominator, shift) >> BigInt(EXTENDED.bits) > 0n) shift -= 1;
  const top = exponent - shift + EXTENDED.bits;
  if (top > EXTENDED.maxExponent || top < EXTENDED.minExponent) return undefined;
  const mantissa = quotient(size, denominator, shift);
  return [numerator < 0n ? -mantissa : mantissa, exponent - shift];
}

/** Rounds `numerator` / `denominator` × 2 ^ `shift` to the nearest integer, and a tie to the even one. */
function quotient(numerator: bigint, denominator: bigint, shift: number): bigint {
  const top = numerator << BigInt(Math.max(0, shift));
  const bottom = denominator << BigInt(Math.max(0, -shift));
  const [whole, twiceRest] = [top / bottom, 2n * (top % bottom)];
  return twiceRest > bottom || (twiceRest === bottom && whole % 2n === 1n) ? whole + 1n : whole;
}

function absolute(value: bigint): bigint {
  return value < 0n ? -value : value;
}
