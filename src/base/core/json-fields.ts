// Encodes a list of fields as JSON. Non-ASCII characters are escaped, because core modules cannot use TextEncoder.

import { bytesOfText, textOfBytes } from "./byte-text.js";

export function fieldsText(fields: readonly unknown[]): string {
  return JSON.stringify(fields).replace(
    /[\u0080-\uffff]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

/** Parses a JSON list of fields. Returns an empty list if the text is malformed. */
export function fieldsIn(text: string): readonly unknown[] {
  try {
    const fields: unknown = JSON.parse(text);
    return Array.isArray(fields) ? fields : [];
  } catch {
    return [];
  }
}

export function encodeFields(fields: readonly unknown[]): Uint8Array {
  return bytesOfText(fieldsText(fields));
}

export function decodeFields(bytes: Uint8Array): readonly unknown[] {
  return fieldsIn(textOfBytes(bytes));
}
