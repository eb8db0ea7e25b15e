// Reads what a person or a program gave as a value.

import { changedNumberIn } from "../../admin/json-numbers.js";

/** It drops a leading byte-order mark, which some editors put before JSON. */
const FROM_UTF8 = new TextDecoder("utf-8", { fatal: true });

/**
 * The JSON value of the bytes, or else the bytes. JSON with a number that parsing would change stays bytes too,
 * and `onChanged` gets that number.
 */
export function jsonOrBytes(bytes: Uint8Array, onChanged?: (number: string) => void): unknown {
  let text: string;
  let value: unknown;
  try {
    text = FROM_UTF8.decode(bytes);
    value = JSON.parse(text);
  } catch {
    return bytes;
  }
  // A version such as 1.10 is text.
  if (typeof value === "number") return String(value) === text.trim() ? value : bytes;
  const changed = changedNumberIn(text);
  if (changed === undefined) return value;
  onChanged?.(changed);
  return bytes;
}
