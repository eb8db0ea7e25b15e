// What a person or a program gave as a value.

const FROM_UTF8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** What those bytes are as JSON, or else the bytes; a number that JSON would change is no JSON here. */
export function jsonOrBytes(bytes: Uint8Array): unknown {
  try {
    const text = FROM_UTF8.decode(bytes);
    const value: unknown = JSON.parse(text);
    return typeof value === "number" && String(value) !== text.trim() ? bytes : value;
  } catch {
    return bytes;
  }
}
