// Interprets a value from a user or a program as JSON if possible, and otherwise as bytes.

import { changedNumberIn } from "../../admin/http/json-numbers.js";

/** This decoder drops a leading byte-order mark, which some editors put before JSON. */
const FROM_UTF8 = new TextDecoder("utf-8", { fatal: true });

/**
 * Parses the bytes as JSON, or returns them unchanged if they are not JSON. They are also returned unchanged if they
 * contain a number that parsing would alter. If that number is inside an object or an array, `onChanged` receives it.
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
  // Keep a lone number as bytes unless it round-trips exactly, because it may be a version such as 1.10.
  if (typeof value === "number") return String(value) === text.trim() ? value : bytes;
  const changed = changedNumberIn(text);
  if (changed === undefined) return value;
  onChanged?.(changed);
  return bytes;
}
