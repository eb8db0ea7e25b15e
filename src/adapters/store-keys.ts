// What the adapters of a store share: their options, and keys of any length.

import { createHash } from "node:crypto";
import { MAX_KEY_BYTES } from "../base/core/payload.js";
import { nextTick } from "../base/platform-timers.js";
import type { Peer } from "../peer/peer.js";
import type { Store, StoreOptions } from "../store/store.js";
import { checkOption } from "./option-checks.js";

/** The options of an adapter's store. */
export interface StoreAdapterOptions extends Omit<StoreOptions, "schema" | "codec"> {
  /** The name of the store. Default: `sessions`, `rate-limits` or `cache`. */
  readonly name?: string | undefined;
}

export function openStore(
  peer: Peer,
  defaults: StoreAdapterOptions,
  given: StoreAdapterOptions,
): Store {
  checkOption("the first argument", typeof peer?.store === "function", "a peer from Peer.start");
  const chosen = Object.entries(given).filter(([, value]) => value !== undefined);
  const { name = "", ...options } = { ...defaults, ...Object.fromEntries(chosen) };
  return peer.store(name, options);
}

/** A host's key may be a whole URL or query, so a long one ends in its hash. */
export function fittingKey(key: string): string {
  if (key !== "" && key.isWellFormed() && Buffer.byteLength(key) <= MAX_KEY_BYTES) return key;
  return `${key.slice(0, 300).toWellFormed()}#${hashOf(key)}`;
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
