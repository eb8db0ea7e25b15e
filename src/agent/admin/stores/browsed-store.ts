// What the admin service needs of a store. The Redis keys offer it too, although their store has other records.

import type { Store, StoreEntry } from "gossip";

export interface BrowsedStore {
  readonly name: string;
  keys(options: { readonly prefix: string }): AsyncIterable<string>;
  entry(key: string): Promise<StoreEntry<unknown> | undefined>;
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
    entry: (key) => store.entry(key),
    put(key, value, { expiresAt, ifVersion }) {
      const ttlMs = expiresAt === undefined ? undefined : Math.max(1, expiresAt - Date.now());
      return store.set(key, value, { ttlMs, ifVersion });
    },
    delete: (key) => store.delete(key),
    acceptOldCopies: (options) => store.acceptOldCopies(options),
  };
}
