// `gossip/keyv`: a storage adapter of Keyv 4 to 6, which also serves cache-manager and Apollo. It does not import Keyv.

import { EventEmitter } from "node:events";
import type { Peer } from "../peer/peer.js";
import type { Store } from "../store/store.js";
import type { StoreAdapterOptions } from "./store-keys.js";
import { fittingKey, openStore } from "./store-keys.js";

export type { StoreAdapterOptions } from "./store-keys.js";

/** What Keyv has serialized. */
// biome-ignore lint/suspicious/noExplicitAny: each version of Keyv has another type for it
export type KeyvData = any;

/** What {@link keyvStore} returns. Keyv 6 recognises the methods only if they are declared `async`. */
export class KeyvStore extends EventEmitter {
  /** The store that has the entries. */
  readonly store: Store;
  /** Set by Keyv. Each namespace has keys of its own. */
  namespace: string | undefined = undefined;
  /** Keyv 4 and 5 iterate only over the dialects that they know. */
  readonly opts = { dialect: "redis", url: "" };

  /** @internal */
  constructor(store: Store) {
    super();
    this.store = store;
  }

  /** A value, or undefined. */
  async get(key: string): Promise<KeyvData> {
    return await this.store.get(this.#keyOf(key));
  }

  /** Writes a value. Without a lifetime in milliseconds it gets the store's. */
  async set(key: string, value: KeyvData, ttl?: number): Promise<boolean> {
    if (ttl !== undefined && ttl < 0) return await this.delete(key).then(() => true);
    return await this.store.set(this.#keyOf(key), value, { ttlMs: ttl || undefined });
  }

  /** Resolves with true if the key was there. */
  async delete(key: string): Promise<boolean> {
    return await this.store.delete(this.#keyOf(key));
  }

  /** Whether the key is there. */
  async has(key: string): Promise<boolean> {
    return (await this.get(key)) !== undefined;
  }

  /** Deletes the keys of this namespace. */
  async clear(): Promise<void> {
    await this.store.clear({ prefix: this.#keyOf("") });
  }

  /** The values of several keys. */
  async getMany(keys: readonly string[]): Promise<KeyvData[]> {
    return await Promise.all(keys.map((key) => this.get(key)));
  }

  /** Writes several values. */
  async setMany(
    entries: readonly { key: string; value: KeyvData; ttl?: number }[],
  ): Promise<KeyvData> {
    return await Promise.all(entries.map(({ key, value, ttl }) => this.set(key, value, ttl)));
  }

  /** Whether each key is there. */
  async hasMany(keys: readonly string[]): Promise<boolean[]> {
    return await Promise.all(keys.map((key) => this.has(key)));
  }

  /** Resolves with true if any of the keys was there. */
  async deleteMany(keys: readonly string[]): Promise<boolean> {
    return (await Promise.all(keys.map((key) => this.delete(key)))).includes(true);
  }

  /** The keys of this namespace with their values. A key of about 1,000 bytes or more comes shortened. */
  async *iterator(): AsyncGenerator<KeyvData[], void> {
    const prefix = this.#keyOf("");
    for await (const key of this.store.keys({ prefix })) {
      const value = await this.store.get(key);
      if (value !== undefined) yield [key.slice(prefix.length), value];
    }
  }

  #keyOf(key: string): string {
    return fittingKey(JSON.stringify(this.namespace ?? "") + key);
  }
}

/**
 * A cache: `new Keyv({ store: keyvStore(peer) })`. When it is full it drops the least recently used keys.
 *
 * @throws GossipError INVALID_OPTION or STOPPED
 */
export function keyvStore(peer: Peer, options: StoreAdapterOptions = {}): KeyvStore {
  return new KeyvStore(openStore(peer, { name: "cache", whenFull: "evict" }, options));
}
