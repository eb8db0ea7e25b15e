// The options and results of a store's public calls.

import type { GossipError } from "../base/core/errors.js";
import type { StandardSchema } from "../base/values/standard-schema.js";
import type { ValueOptions } from "../base/values/value-options.js";

/** Options of {@link Peer.store}. */
export interface StoreOptions<
  Schema extends StandardSchema | undefined = undefined,
  Value = unknown,
> extends ValueOptions<Schema, Value> {
  /** The schema of values. Default none. Writing or reading a value that does not match fails with INVALID_VALUE. */
  readonly schema?: Schema;
  /**
   * The lifetime of a key, in milliseconds, if its write does not specify one. Default: for ever, but a day in the
   * adapter for sessions.
   */
  readonly ttlMs?: number | undefined;
  /**
   * The maximum size of the copies at one member. An entry counts as the size of its key and value plus 100 bytes.
   * Default 256 MiB.
   */
  readonly maxBytes?: number | undefined;
  /**
   * What a full store does: `"refuse"` rejects writes with STORE_FULL, and `"evict"` drops the least recently used
   * keys. Default `"refuse"`, but `"evict"` in the adapters for rate limits, Keyv and Next.js.
   */
  readonly whenFull?: "refuse" | "evict" | undefined;
  /** If `false`, this member holds no part of the store, and only sends calls to the members that do. Default true. */
  readonly hold?: boolean | undefined;
  /**
   * Whether each write is appended to a journal in the peer's `dataDir` before it is acknowledged. Default: yes, unless
   * the store evicts.
   */
  readonly journal?: boolean | undefined;
  /**
   * How long a shard waits for absent members that may have its latest copy. Then a cache opens empty, and any other
   * store reports the copies that it lacks. Default 120,000, and 10,000 for a cache.
   */
  readonly recoveryMs?: number | undefined;
  /**
   * The size limit of the near cache, in which this member keeps values for repeated reads. A cached read is as
   * fresh as any other: it sees every acknowledged write, except in the incidents that docs/start/guarantees.md#exceptions
   * lists. Default 8 MiB; 0 keeps none.
   */
  readonly nearCacheBytes?: number | undefined;
  /** How long a call waits for a holder and its backup. Default 15,000; at most 60,000. */
  readonly timeoutMs?: number | undefined;
  /**
   * Called for each error of the store, such as STATE_LOST, STORE_FULL, INVALID_OPTION if holders have different
   * options, or INVALID_VALUE when `getOrSet` first replaces an entry that does not match the schema. Errors also go to
   * the peer's logger. Without `onError` or a logger, they become process warnings.
   */
  readonly onError?: ((error: GossipError) => void) | undefined;
}

/** Options that set the lifetime of the key being written. */
export interface LifetimeOptions {
  /** The key's lifetime in milliseconds, or `Infinity` if it never expires. Default: the store's `ttlMs`. */
  readonly ttlMs?: number | undefined;
}

/** Options of {@link Store.set}. */
export interface StoreSetOptions extends LifetimeOptions {
  /**
   * Writes only if the key still has this version. With 0, writes only if the key is absent. Default: any version.
   */
  readonly ifVersion?: number | undefined;
}

/** Options of {@link Store.getOrSet}. */
export interface GetOrSetOptions extends LifetimeOptions {
  /**
   * How long the loader may run, in milliseconds. After this time its signal is aborted, its call fails, and another
   * waiting call loads the value. Default 10,000. From 1 to 3,600,000.
   */
  readonly loadTimeoutMs?: number | undefined;
}

/** A key's value, with its version and expiry time. */
export interface StoreEntry<Value> {
  /** The key's current value. */
  readonly value: Value;
  /** A number that increases with each `set`, `update` and `increment` of the key. */
  readonly version: number;
  /** When the key expires, in milliseconds since 1970 on this member's clock. Undefined if it never expires. */
  readonly expiresAt: number | undefined;
}
