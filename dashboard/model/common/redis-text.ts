// Redis's keys and values are bytes. The page shows UTF-8 as text, and any other byte as `\xNN`, as redis-cli does.

import { escapeInvisible } from "./stored-text.js";

/** Matches what may be one character of UTF-8, a byte that is not printable ASCII, or a backslash that looks like an escape. */
const SPECIAL =
  /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[^ -~]|\\(?=x[\da-f]{2})/g;
const DECODER = new TextDecoder("utf-8", { ignoreBOM: true });

/** Escapes bytes for display, so that different bytes give different texts. `keepsLines` leaves line feeds and tabs. */
export function shownBytes(bytes: Uint8Array, keepsLines = false): string {
  return latin1Of(bytes).replace(SPECIAL, (match) => {
    if (keepsLines && (match === "\n" || match === "\t")) return match;
    const text = DECODER.decode(bytesOf(match));
    const isVisible = !/[\\\ufffd]/.test(text) && escapeInvisible(text) === text;
    if (isVisible) return text;
    return Array.from(bytesOf(match), (byte) => `\\x${byte.toString(16).padStart(2, "0")}`).join(
      "",
    );
  });
}

/** The inverse of {@link shownBytes}. */
export function typedBytes(text: string): Uint8Array {
  const typed = latin1Of(new TextEncoder().encode(text));
  const byteOf = (_: string, hex: string): string => String.fromCharCode(Number.parseInt(hex, 16));
  return bytesOf(typed.replace(/\\x([\da-f]{2})/g, byteOf));
}

/** Returns the pattern that matches the keys with this prefix. */
export function prefixPattern(prefix: Uint8Array): string {
  return shownBytes(bytesOf(`${latin1Of(prefix).replace(/[*?[\\]/g, "\\$&")}*`));
}

function latin1Of(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => String.fromCharCode(byte)).join("");
}

function bytesOf(latin1: string): Uint8Array {
  return Uint8Array.from(latin1, (character) => character.charCodeAt(0));
}
