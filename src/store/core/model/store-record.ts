// Defines a record, which is one version of a key, and how versions are ordered.

/** The memory overhead that is counted for each record, call or stored result, in addition to its key and value. */
export const ITEM_BYTES = 100;
/**
 * How long the tombstone of a deleted key is normally kept. It may be kept longer if an absent member's copy can
 * return, and dropped sooner if the store is full.
 */
export const TOMBSTONE_MS = 600_000;
/**
 * The first character in the key of the tombstone that `clear` writes for its prefix. It is a lone surrogate, which no
 * valid key contains.
 */
const PREFIX_MARK = "\udc00";

export type TombstoneKind = "deleted" | "expired";

/** One version of a key. */
export interface StoreRecord {
  /**
   * The record's kind. `forgotten` and `touched` are only replicated, and never stored. `forgotten` tells a backup to
   * drop this version. `touched` tells a backup to update the expiry time and keep the value that it already has.
   */
  readonly kind: "value" | TombstoneKind | "forgotten" | "touched";
  readonly shard: number;
  readonly key: string;
  /**
   * The write's hybrid logical timestamp, which orders the writes of a key: the wall-clock time in microseconds, raised
   * above all earlier timestamps of the shard.
   */
  readonly stamp: number;
  /**
   * The timestamp of the record's latest `touch` (a change of its lifetime), or 0. It is only a tie-breaker between
   * records with the same `stamp`, so a touch cannot undo a later delete.
   */
  readonly touched: number;
  /**
   * The timestamp at which the key was last used, for choosing which keys to evict. It is 0 if the key has not been
   * used since its last change, or if the store does not evict.
   */
  readonly used: number;
  /**
   * The record's key in version vectors. It identifies the period of one holder's writes to the shard in which this
   * record was last written or touched.
   */
  readonly term: number;
  /** Nonzero if the write relied on the absence of its key. An atomic store uses the values of `GUESS`. */
  readonly guessedSince: number;
  /** The value's bytes as a Latin-1 string. The first byte identifies the encoding. Set only if the kind is `value`. */
  readonly value: string | undefined;
  /**
   * For a value, its expiry time, or 0 if it never expires. For a tombstone, the time of the delete or expiry plus
   * {@link TOMBSTONE_MS}.
   */
  readonly expiresAtMs: number;
}

export type RecordVersion = Pick<StoreRecord, "stamp" | "touched" | "term">;

/** Returns a positive number if `a` is the later version, a negative number if `b` is, and 0 if they are the same. */
export function compareVersions(a: StoreRecord, b: StoreRecord): number {
  return a.stamp - b.stamp || a.touched - b.touched;
}

export function lastChangeOf({ stamp, touched }: RecordVersion): number {
  return Math.max(stamp, touched);
}

/**
 * Returns the record as of `clockMs`. An expired value becomes a tombstone, which prevents another copy's older value
 * from reappearing.
 */
export function asOf(record: StoreRecord, clockMs: number): StoreRecord {
  const { kind, expiresAtMs } = record;
  if (kind !== "value" || expiresAtMs === 0 || expiresAtMs > clockMs) return record;
  return { ...record, kind: "expired", value: undefined, expiresAtMs: expiresAtMs + TOMBSTONE_MS };
}

/** Returns a `forgotten` record, which tells a backup or the journal to drop this version of the key. */
export function forgotten(record: StoreRecord): StoreRecord {
  return { ...record, kind: "forgotten", value: undefined, expiresAtMs: 0 };
}

export function keyOfPrefix(prefix: string): string {
  return PREFIX_MARK + prefix;
}

/** If the key belongs to the tombstone of a cleared prefix, returns that prefix. */
export function prefixIn(key: string): string | undefined {
  return key[0] === PREFIX_MARK ? key.slice(1) : undefined;
}

export function sizeOf({ key, value }: Pick<StoreRecord, "key" | "value">): number {
  return ITEM_BYTES + key.length + (value?.length ?? 0);
}
