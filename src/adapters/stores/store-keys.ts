// What the adapters of a store share: keys of any length, and callbacks.

import { createHash } from "node:crypto";
import { MAX_KEY_BYTES } from "../../base/core/payload.js";
import { nextTick } from "../../base/platform-timers.js";

/** A host's key may be a whole URL or query, so a long one ends in its hash. */
export function fittingKey(given: string): string {
  // Hosts pass on whatever the application's functions return.
  const key = String(given);
  // A code unit takes at most three bytes.
  const isShort = 3 * key.length <= MAX_KEY_BYTES || Buffer.byteLength(key) <= MAX_KEY_BYTES;
  if (key !== "" && isShort && key.isWellFormed()) return key;
  // The copy is well formed, and unlike a slice it does not keep the whole key in memory.
  const start = Buffer.from(key.slice(0, 300)).toString();
  return `${start}#${hashOf(key)}`;
}

export function hashOf(text: string): string {
  return createHash("sha256").update(text, "utf16le").digest("base64url");
}

/** Ends a promise in a callback of Node's style. What that throws is uncaught, and does not call it again. */
export function callBack<Result>(
  promise: Promise<Result>,
  callback: ((error: Error | null, result?: Result) => void) | undefined,
): Promise<Result> {
  promise.then(
    (result) => callback && nextTick(() => callback(null, result)),
    (error) => callback && nextTick(() => callback(error)),
  );
  return promise;
}
