// Measures the size of strings in UTF-8, their encoding on the wire.

/** How many bytes `text` takes in UTF-8. */
export function utf8Length(text: string): number {
  return Buffer.byteLength(text, "utf8");
}

/** Whether `text` takes more than `maxBytes` in UTF-8. */
export function isTooLong(text: string, maxBytes: number): boolean {
  // A UTF-16 unit takes at most three bytes, so most names need not be measured.
  return 3 * text.length > maxBytes && utf8Length(text) > maxBytes;
}
