// Encodes messages between socket.io servers as JSON, with binary values in base64.

import { isAnyArrayBuffer } from "node:util/types";

/**
 * Binary data is encoded as an object with this single key. Application keys of the same form are escaped with an extra
 * `$`.
 */
const BYTES = "$base64";
const OWN_KEY = /^\$+base64$/;

/** Encodes a message, preserving the values that socket.io's own parser would send. */
export function encodeMessage(message: object): string {
  return JSON.stringify(isPlain(message) ? message : escaped(message));
}

/** Decodes a message. Binary values become Buffers, as they do at a socket.io client. */
export function decodeMessage(bytes: Uint8Array): unknown {
  const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString();
  return text.includes(BYTES) ? JSON.parse(text, revived) : JSON.parse(text);
}

/** Whether a value can be serialized without escaping. This is true for most messages, and avoids a copy. */
function isPlain(value: unknown): boolean {
  if (typeof value !== "object" || value === null) return true;
  if (Array.isArray(value)) return value.every(isPlain);
  if (ArrayBuffer.isView(value) || "toJSON" in value || "byteLength" in value) return false;
  for (const key in value) {
    if (key.endsWith(BYTES) || !isPlain(Reflect.get(value, key))) return false;
  }
  return true;
}

function escaped(value: unknown, isConverted = false): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (isAnyArrayBuffer(value)) return escaped(new Uint8Array(value));
  if (ArrayBuffer.isView(value))
    return {
      [BYTES]: Buffer.from(value.buffer, value.byteOffset, value.byteLength).toString("base64"),
    };
  if (!isConverted && "toJSON" in value && typeof value.toJSON === "function")
    return escaped(value.toJSON(), true);
  if (Array.isArray(value)) return value.map((item) => escaped(item));
  return Object.fromEntries(
    Object.entries(value).map(([key, item]) => [
      OWN_KEY.test(key) ? `$${key}` : key,
      escaped(item),
    ]),
  );
}

function revived(_key: string, value: unknown): unknown {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
  if (Object.hasOwn(value, BYTES)) return Buffer.from(String(Reflect.get(value, BYTES)), "base64");
  return Object.fromEntries(
    Object.entries(value).map(([key, item]) => [OWN_KEY.test(key) ? key.slice(1) : key, item]),
  );
}
