// Helpers shared by the store adapters: shortening long keys, and converting promises to callbacks.

import { createHash } from "node:crypto";
import { kept } from "../../base/callbacks.js";
import { MAX_KEY_BYTES } from "../../base/core/payload.js";
import { nextTick } from "../../base/platform-timers.js";

/**
 * Returns a valid store key for any string. A library's key may be a whole URL or query, so a long key is truncated and
 * its hash is appended.
 */
export function toStoreKey(given: string): string {
  // The key may not be a string: libraries pass on whatever the application's key function returns.
  const key = String(given);
  // Fast path: a UTF-16 code unit takes at most three bytes in UTF-8.
  const isShort = 3 * key.length <= MAX_KEY_BYTES || Buffer.byteLength(key) <= MAX_KEY_BYTES;
  if (key !== "" && isShort && key.isWellFormed()) return key;
  // Copy the start of the key through a Buffer. The copy is well-formed Unicode, and unlike a string slice it does not
  // keep the whole key in memory.
  const start = Buffer.from(key.slice(0, 300)).toString();
  return `${start}#${hashOf(key)}`;
}

export function hashOf(text: string): string {
  return createHash("sha256").update(text, "utf16le").digest("base64url");
}

/**
 * Passes a promise's outcome to a Node-style callback. If the callback throws, the error is uncaught and the callback
 * is not called a second time.
 */
export function callBack<Result>(
  promise: Promise<Result>,
  callback: ((error: Error | null, result?: Result) => void) | undefined,
): Promise<Result> {
  // A library with another interface may pass any value here. For example, koa-session passes a lifetime.
  if (typeof callback !== "function") return kept(promise);
  promise.then(
    (result) => nextTick(() => callback(null, result)),
    (error) => nextTick(() => callback(error)),
  );
  return promise;
}
