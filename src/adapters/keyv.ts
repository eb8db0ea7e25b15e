// `gossip/keyv`: a storage adapter for Keyv 4 to 6, and through Keyv for cache-manager and Apollo. It does not import
// Keyv.

import { EventEmitter } from "node:events";
import { kept } from "../base/callbacks.js";
import { GossipError } from "../base/core/errors.js";
import type { Store } from "../store/store.js";
import type { PeerOrPromise } from "./common/starting-peer.js";
import {
  openStore,
  type Report,
  reporter,
  type StoreAdapterOptions,
} from "./stores/adapter-store.js";
import { DEFAULT_STORES } from "./stores/default-stores.js";
import { toStoreKey } from "./stores/store-keys.js";

export type { PeerOrPromise } from "./common/starting-peer.js";
export type { StoreAdapterOptions } from "./stores/adapter-store.js";

/** A value as serialized by Keyv. */
// biome-ignore lint/suspicious/noExplicitAny: each version of Keyv has another type for it
export type KeyvData = any;

/**
 * A Keyv storage adapter, created by {@link keyvStore}. Its methods are declared `async` because Keyv 6 does not
 * recognise them otherwise. Its calls fail with the errors of a {@link Store}.
 */
export class KeyvStore extends EventEmitter {
  /** The underlying store that holds the entries. */
  readonly store: Store;
  /** Set by Keyv. Each namespace has a separate key space. */
  namespace: string | undefined = undefined;
  /**
   * Options that make Keyv treat this adapter as a Redis adapter. Keyv 4 and 5 support iteration only if `dialect`
   * names a database that they know.
   */
  readonly opts = { dialect: "redis", url: "" };
  readonly #report: Report;
  readonly #isEvicting: boolean;
  #prefix = { namespace: "", text: '""' };

  /** @internal */
  constructor(store: Store, report: Report, isEvicting: boolean) {
    super();
    this.store = store;
    this.#report = report;
    this.#isEvicting = isEvicting;
  }

  /** Resolves with the key's value, or undefined if the key does not exist. */
  async get(key: string): Promise<KeyvData> {
    try {
      return await this.store.get(this.#keyOf(key));
    } catch (error) {
      // Report the error here, because Keyv may turn it into a cache miss without an event.
      this.#report(`a read of the store ${this.store.name} failed`, error);
      throw error;
    }
  }

  /**
   * Writes a value. `ttl` is in milliseconds, and defaults to the store's `ttlMs`. If the write fails, the key's old
   * value is deleted, unless the store has `whenFull: "refuse"`.
   */
  async set(key: string, value: KeyvData, ttl?: number): Promise<boolean> {
    if (ttl !== undefined && ttl < 0) return await this.delete(key).then(() => true);
    const stored = this.#keyOf(key);
    try {
      return await this.store.set(stored, value, { ttlMs: Number(ttl) || undefined });
    } catch (error) {
      this.#report(`a write to the store ${this.store.name} failed`, error);
      // The write failed. Keep the key's old value if the store never evicts keys, because such a store is not a mere
      // cache and may hold the only copy.
      if (!this.#isEvicting) throw error;
      // The write failed, so delete the key's old value. Keyv may swallow the error, and the application would otherwise
      // keep reading stale data.
      const deleted = this.store.delete(stored).catch(() => {});
      const hasTimedOut =
        error instanceof GossipError && ["NOT_OWNER", "REQUEST_FAILED"].includes(error.code);
      if (!hasTimedOut) await deleted;
      throw error;
    }
  }

  /** Deletes a key. Resolves with true if the key existed. */
  async delete(key: string): Promise<boolean> {
    return await this.#invalidation(this.store.delete(this.#keyOf(key)));
  }

  /** Resolves with true if the key exists. */
  async has(key: string): Promise<boolean> {
    return (await this.get(key)) !== undefined;
  }

  /** Deletes the keys of this namespace. */
  async clear(): Promise<void> {
    await this.#invalidation(this.store.clear({ prefix: this.#keyOf("") }));
  }

  /**
   * Resolves with the values of the given keys, in the same order. Every bulk method starts its calls at once, so that
   * no later call overtakes them. Pass at most a few thousand keys at a time.
   */
  async getMany(keys: readonly string[]): Promise<KeyvData[]> {
    return await Promise.all(keys.map((key) => this.get(key)));
  }

  /** Writes several values. */
  async setMany(
    entries: readonly { key: string; value: KeyvData; ttl?: number }[],
  ): Promise<KeyvData> {
    return await Promise.all(entries.map(({ key, value, ttl }) => this.set(key, value, ttl)));
  }

  /** Resolves with one boolean for each key, which is true if the key exists. */
  async hasMany(keys: readonly string[]): Promise<boolean[]> {
    return await Promise.all(keys.map((key) => this.has(key)));
  }

  /** Deletes the given keys. Resolves with true if any of them existed. */
  async deleteMany(keys: readonly string[]): Promise<boolean> {
    return (await Promise.all(keys.map((key) => this.delete(key)))).includes(true);
  }

  /**
   * Iterates over the keys and values of this namespace. A key of about 1,000 bytes or more is returned in shortened
   * form.
   */
  async *iterator(): AsyncGenerator<KeyvData[], void> {
    const prefix = this.#keyOf("");
    for await (const key of this.store.keys({ prefix })) {
      const value = await this.store.get(key);
      if (value !== undefined) yield [key.slice(prefix.length), value];
    }
  }

  #invalidation<Result>(call: Promise<Result>): Promise<Result> {
    return kept(call, (error) =>
      this.#report(`a delete in the store ${this.store.name} failed`, error),
    );
  }

  #keyOf(key: string): string {
    const namespace = this.namespace ?? "";
    if (namespace !== this.#prefix.namespace)
      this.#prefix = { namespace, text: JSON.stringify(namespace) };
    return toStoreKey(this.#prefix.text + key);
  }
}

/**
 * Creates a Keyv storage adapter. By default, a full store evicts the least recently used keys.
 *
 * ```ts
 * import { keyvStore } from "gossip/keyv";
 * import { Keyv } from "keyv";
 *
 * const cache = new Keyv({ store: keyvStore(peer) });
 * ```
 *
 * @throws GossipError INVALID_OPTION or STOPPED
 */
export function keyvStore(peer: PeerOrPromise, options: StoreAdapterOptions = {}): KeyvStore {
  const store = openStore(peer, DEFAULT_STORES.cache, options);
  return new KeyvStore(store, reporter(peer, options), options.whenFull !== "refuse");
}
