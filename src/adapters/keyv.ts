// `gossip/keyv`: a storage adapter of Keyv 4 to 6, which also serves cache-manager and Apollo. It does not import Keyv.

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
import { fittingKey } from "./stores/store-keys.js";

export type { PeerOrPromise } from "./common/starting-peer.js";
export type { StoreAdapterOptions } from "./stores/adapter-store.js";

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

  /** A value, or undefined. */
  async get(key: string): Promise<KeyvData> {
    try {
      return await this.store.get(this.#keyOf(key));
    } catch (error) {
      // Keyv turns the error into a miss, and emits no event.
      this.#report(`a read of the store ${this.store.name} failed`, error);
      throw error;
    }
  }

  /** Writes a value. Without a lifetime in milliseconds it gets the store's. In a store that evicts, a failed write deletes the key. */
  async set(key: string, value: KeyvData, ttl?: number): Promise<boolean> {
    if (ttl !== undefined && ttl < 0) return await this.delete(key).then(() => true);
    const stored = this.#keyOf(key);
    try {
      return await this.store.set(stored, value, { ttlMs: Number(ttl) || undefined });
    } catch (error) {
      this.#report(`a write to the store ${this.store.name} failed`, error);
      // A store that refuses may have the only copy of the old value.
      if (!this.#isEvicting) throw error;
      // Keyv swallows the error, so the application would go on reading the value that it has replaced.
      const deleted = this.store.delete(stored).catch(() => {});
      const hasTimedOut =
        error instanceof GossipError && ["NOT_OWNER", "REQUEST_FAILED"].includes(error.code);
      if (!hasTimedOut) await deleted;
      throw error;
    }
  }

  /** Resolves with true if the key was there. */
  async delete(key: string): Promise<boolean> {
    return await this.#invalidation(this.store.delete(this.#keyOf(key)));
  }

  /** Whether the key is there. */
  async has(key: string): Promise<boolean> {
    return (await this.get(key)) !== undefined;
  }

  /** Deletes the keys of this namespace. */
  async clear(): Promise<void> {
    await this.#invalidation(this.store.clear({ prefix: this.#keyOf("") }));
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

  #invalidation<Result>(call: Promise<Result>): Promise<Result> {
    return kept(call, (error) =>
      this.#report(`a delete in the store ${this.store.name} failed`, error),
    );
  }

  #keyOf(key: string): string {
    const namespace = this.namespace ?? "";
    if (namespace !== this.#prefix.namespace)
      this.#prefix = { namespace, text: JSON.stringify(namespace) };
    return fittingKey(this.#prefix.text + key);
  }
}

/**
 * A cache: `new Keyv({ store: keyvStore(peer) })`. When it is full it drops the least recently used keys.
 *
 * @throws GossipError INVALID_OPTION or STOPPED
 */
export function keyvStore(peer: PeerOrPromise, options: StoreAdapterOptions = {}): KeyvStore {
  const store = openStore(peer, DEFAULT_STORES.cache, options);
  return new KeyvStore(store, reporter(peer, options), options.whenFull !== "refuse");
}
