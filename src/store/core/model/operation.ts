// The operations of a store, and a table of their properties.

/** The properties that determine how an operation is handled. */
export interface OperationTraits {
  /** The operation's code on the wire. A holder drops a whole frame that contains an unknown code. */
  readonly code: number;
  /**
   * Whether the operation's result is stored to deduplicate retries, and is sent only after the backup has acknowledged
   * it.
   */
  readonly isWrite: boolean;
  /** Whether the operation may replace or remove values, as opposed to only changing their lifetimes. */
  readonly changesValue: boolean;
  /** Whether the operation's key is a prefix, so that it affects a whole shard. */
  readonly isScan: boolean;
}

export const OPERATIONS = {
  get: { code: 0, isWrite: false, changesValue: false, isScan: false },
  set: { code: 1, isWrite: true, changesValue: true, isScan: false },
  increment: { code: 2, isWrite: true, changesValue: true, isScan: false },
  touch: { code: 3, isWrite: true, changesValue: false, isScan: false },
  delete: { code: 4, isWrite: true, changesValue: true, isScan: false },
  clear: { code: 5, isWrite: true, changesValue: true, isScan: true },
  keys: { code: 6, isWrite: false, changesValue: false, isScan: true },
  take: { code: 7, isWrite: true, changesValue: true, isScan: false },
  deleteIf: { code: 8, isWrite: true, changesValue: true, isScan: false },
  /** A `get` that, if the key is absent, also acquires the permission to run the `getOrSet` loader for it. */
  reserve: { code: 9, isWrite: false, changesValue: false, isScan: false },
  /** Stores the value that a `getOrSet` loader returned, and releases the permission to load the key. */
  fill: { code: 10, isWrite: true, changesValue: true, isScan: false },
  /** Runs a batch of an atomic store's program. The value is the request. */
  run: { code: 11, isWrite: true, changesValue: false, isScan: true },
  /** Runs a batch that only reads. */
  query: { code: 12, isWrite: false, changesValue: false, isScan: true },
  /** Carries a part of the next call's request, and is never executed. */
  part: { code: 13, isWrite: false, changesValue: false, isScan: true },
} as const satisfies Record<string, OperationTraits>;

export type OperationName = keyof typeof OPERATIONS;

/** An operation that a caller requests, with its arguments. */
export interface Operation {
  readonly name: OperationName;
  readonly shard: number;
  /** The key to operate on. For the `clear` and `keys` operations, it is a key prefix. */
  readonly key: string;
  /** The hash of the key. */
  readonly hash: number;
  /**
   * The value to write. For `increment` it is the amount as text, and for `keys` the last key of the previous batch, as
   * JSON.
   */
  readonly value: string | undefined;
  /** The value's lifetime, or 0 if it never expires. */
  readonly ttlMs: number;
  /**
   * The version that the key must have. For `reserve` and `fill`, which implement `getOrSet`, it instead identifies the
   * caller's permission to load the key.
   */
  readonly ifVersion: number | undefined;
  /**
   * The maximum age of a near-cache entry that may answer this read. The limit is needed because a cached expiry time
   * can be outdated: a conditional `touch` extends a key's lifetime without invalidating near caches.
   */
  expiryLagMs?: number;
  /**
   * Set only on the write that an `update()` call makes, which keeps the key's expiry time. It is the time since
   * `update()` was called.
   */
  readonly updateAgeMs?: number | undefined;
  /** The `update()` call that issued this read or write. The field is used only on the calling member. */
  readonly partOf?: Operation | undefined;
  /** What a batch sends in place of `value` to the successor of a holder that has failed with it. */
  readonly valueAfterFailure?: string | undefined;
  /** Set on a batch whose caller would cache what it reads. */
  readonly wantsGrants?: boolean | undefined;
  /** Set on an operator's `get`, which counts neither as a hit or a miss, nor as a use in the eviction order. */
  readonly isPeek?: boolean | undefined;
}

export function isBatch({ name }: Operation): boolean {
  return name === "run" || name === "query";
}

/** Whether a near cache may answer the operation. */
export function isCacheable({ name, expiryLagMs }: Operation): boolean {
  return name === "get" && expiryLagMs !== 0;
}
