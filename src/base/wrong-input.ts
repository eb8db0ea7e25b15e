// Describes a wrong input for a message. A template alone would show the text "1000" like the number.

import { isPromise, isUint8Array } from "node:util/types";

/** Text that was meant as a number, a duration or a flag. Other text may be a secret in the wrong place. */
const SETTING_TEXT = /^(-?[\d.,_]{1,16} ?[a-z]{0,3}|true|false|Infinity)$/i;

/** The type of a key or a value, without its content. */
export function typeText(given: unknown): string {
  if (given === undefined || given === null) return String(given);
  if (given === "") return "an empty string";
  if (typeof given !== "object") return `a ${typeof given}`;
  if (Array.isArray(given)) return "an array";
  if (isUint8Array(given)) return "a Uint8Array";
  return isPromise(given) ? "a promise" : "an object";
}

/** The value of an option, with its type unless that is evident. */
export function optionText(given: unknown): string {
  if (typeof given === "number" || typeof given === "boolean") return String(given);
  const isShown = typeof given === "string" && SETTING_TEXT.test(given);
  return isShown ? `${given} (a string)` : typeText(given);
}

/** Ends a message that demands a string. It is empty if only the content is wrong. */
export function unlessString(given: unknown): string {
  return typeof given === "string" ? "" : ` (it is ${typeText(given)}: give a string)`;
}
