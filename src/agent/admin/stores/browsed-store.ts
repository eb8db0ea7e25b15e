// The interface through which the admin service reads and writes a store. `RedisKeys` implements it too, and presents
// whole Redis keys in place of the underlying records.

import { isUint8Array } from "node:util/types";
import type { Store, StoreEntry } from "gossip";
import { ITEM_BYTES } from "gossip/internal/peer.js";

/** A stored value begins with a byte that names its encoding. */
const ENCODING_BYTES = 1;

export interface BrowsedStore {
  readonly name: string;
  keys(options: { readonly prefix: string }): AsyncIterable<string>;
  /** Counts neither as a hit, nor as a use of the key. */
  entry(key: string): Promise<StoreEntry<unknown> | undefined>;
  /** Resolves with the bytes that one copy of the entry counts towards `maxBytes`. */
  sizeOf(key: string): Promise<number | undefined>;
  /** Without `expiresAt`, the key gets the store's default lifetime. */
  put(key: string, value: unknown, options: PutOptions): Promise<boolean>;
  delete(key: string): Promise<boolean>;
  acceptOldCopies(options: { readonly signal: AbortSignal }): Promise<number>;
}

interface PutOptions {
  readonly expiresAt: number | undefined;
  readonly ifVersion: number | undefined;
}

export function browsed(store: Store): BrowsedStore {
  return {
    name: store.name,
    keys: (options) => store.keys(options),
    entry: (key) => store.peek(key),
    async sizeOf(key) {
      const entry = await store.peek(key);
      return entry && ITEM_BYTES + key.length + ENCODING_BYTES + valueBytes(entry.value);
    },
    put(key, value, { expiresAt, ifVersion }) {
      const ttlMs = expiresAt === undefined ? undefined : Math.max(1, expiresAt - Date.now());
      return store.set(key, value, { ttlMs, ifVersion });
    },
    delete: (key) => store.delete(key),
    acceptOldCopies: (options) => store.acceptOldCopies(options),
  };
}

function valueBytes(value: unknown): number {
  return isUint8Array(value) ? value.length : Buffer.byteLength(JSON.stringify(value));
}
