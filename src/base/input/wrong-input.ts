// Describes an invalid input for an error message. Plain string interpolation would show the string "1000" just like
// the number 1000.

import { isPromise, isUint8Array } from "node:util/types";

/**
 * Matches strings that look like a number, a duration or a boolean, which are safe to show. Any other string may be a
 * misplaced secret.
 */
const SETTING_TEXT = /^(-?[\d.,_]{1,16} ?[a-z]{0,3}|true|false|Infinity)$/i;

/** Describes the type of a key or value, without revealing its content. */
export function typeText(given: unknown): string {
  if (given === undefined || given === null) return String(given);
  if (given === "") return "an empty string";
  if (typeof given !== "object") return `a ${typeof given}`;
  if (Array.isArray(given)) return "an array";
  if (isUint8Array(given)) return "a Uint8Array";
  return isPromise(given) ? "a promise" : "an object";
}

/**
 * Describes an option's value for an error message. Numbers, booleans and strings that look like a number, duration or
 * boolean are shown. For any other value only the type is shown, because it may be a secret.
 */
export function optionText(given: unknown): string {
  if (typeof given === "number" || typeof given === "boolean") return String(given);
  const isShown = typeof given === "string" && SETTING_TEXT.test(given);
  return isShown ? `${given} (a string)` : typeText(given);
}

/**
 * Returns a suffix for an error message that says that a string is required. The suffix is empty if `given` is a
 * string.
 */
export function unlessString(given: unknown): string {
  return typeof given === "string" ? "" : ` (it is ${typeText(given)}: give a string)`;
}
