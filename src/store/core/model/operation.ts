// The operations of a store, and one table of what sets them apart.

/** What the parts of a store need to know about an operation. */
export interface OperationTraits {
  /** Its number on the wire. */
  readonly code: number;
  /** It gets a receipt, and is answered only once the backup has it. */
  readonly isWrite: boolean;
  /** It may replace or remove values, and not only their lifetimes. */
  readonly changesValue: boolean;
  /** Its key is a prefix, so it concerns a whole shard. */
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
  /** A `get` that also takes the token to load an absent key. */
  reserve: { code: 9, isWrite: false, changesValue: false, isScan: false },
  /** Stores a loaded value, and gives its token back. */
  fill: { code: 10, isWrite: true, changesValue: true, isScan: false },
} as const satisfies Record<string, OperationTraits>;

export type OperationName = keyof typeof OPERATIONS;

/** What a caller asks for. */
export interface Operation {
  readonly name: OperationName;
  readonly shard: number;
  /** For `clear` and `keys`, a prefix. */
  readonly key: string;
  /** The hash of the key. */
  readonly hash: number;
  /** For `increment`, the amount as text. For `keys`, the last key of the page before, as JSON. */
  readonly value: string | undefined;
  /** 0 for none. */
  readonly ttlMs: number;
  /** For `reserve` and `fill`, the token. */
  readonly ifVersion: number | undefined;
  /** The age up to which a cached answer will do. A conditional touch may have lengthened its lifetime since. */
  expiryLagMs?: number;
  /** Given for the `set` of an `update`, which keeps the key's expiry: the time since the update was called. */
  readonly updateAgeMs?: number | undefined;
  /** At its caller: the `update` for which it reads or writes. */
  readonly partOf?: Operation;
}

/** Whether a near cache may answer it. */
export function isCacheable({ name, expiryLagMs }: Operation): boolean {
  return name === "get" && expiryLagMs !== 0;
}
