// One version of a key, and the order of versions.

/** The memory of an item beside its key and value. */
export const ITEM_BYTES = 100;
/** How long the tombstone of a delete stays while no copy is missing. */
export const TOMBSTONE_MS = 600_000;
/** Begins the key of the tombstone that `clear` leaves for its prefix. A valid key has no lone surrogate. */
const PREFIX_MARK = "\udc00";

export type TombstoneKind = "deleted" | "expired";

/** One version of a key. */
export interface StoreRecord {
  /** The last two are never stored. They tell a backup to drop this version, or to keep the value that it has. */
  readonly kind: "value" | TombstoneKind | "forgotten" | "touched";
  readonly shard: number;
  readonly key: string;
  /** Orders the writes of a key: the time of day in microseconds, raised above all earlier stamps of the shard. */
  readonly stamp: number;
  /** The stamp of the latest `touch`, or 0. It orders only records of one write, so it cannot undo a delete. */
  readonly touched: number;
  /** In a store that evicts: the stamp of the latest use, if that is later. Otherwise 0. */
  readonly used: number;
  /** The term in which it was last written or touched. */
  readonly term: number;
  /**
   * If the write replaced a value from before a fork: the stamp of that fork. If it relied on the key's absence: when
   * its copy had opened empty. Otherwise 0.
   */
  readonly guessedSince: number;
  /** Bytes as Latin-1 text, the first of which names the encoding. Only the kind `value` has it. */
  readonly value: string | undefined;
  /** When a value expires, with 0 for never; or when a tombstone is {@link TOMBSTONE_MS} old. */
  readonly expiresAtMs: number;
}

export type RecordVersion = Pick<StoreRecord, "stamp" | "touched" | "term">;

/** Above 0 if `a` is the later version, and 0 if they are the same. */
export function compareVersions(a: StoreRecord, b: StoreRecord): number {
  return a.stamp - b.stamp || a.touched - b.touched;
}

export function lastChangeOf({ stamp, touched }: RecordVersion): number {
  return Math.max(stamp, touched);
}

/** An expired value reads as a tombstone, which keeps an older value of another copy from returning. */
export function asOf(record: StoreRecord, clockMs: number): StoreRecord {
  const { kind, expiresAtMs } = record;
  if (kind !== "value" || expiresAtMs === 0 || expiresAtMs > clockMs) return record;
  return { ...record, kind: "expired", value: undefined, expiresAtMs: expiresAtMs + TOMBSTONE_MS };
}

/** The record that makes another copy drop this version. */
export function forgotten(record: StoreRecord): StoreRecord {
  return { ...record, kind: "forgotten", value: undefined, expiresAtMs: 0 };
}

export function keyOfPrefix(prefix: string): string {
  return PREFIX_MARK + prefix;
}

/** The cleared prefix for which the key stands, if it is no ordinary key. */
export function prefixIn(key: string): string | undefined {
  return key[0] === PREFIX_MARK ? key.slice(1) : undefined;
}

export function sizeOf({ key, value }: Pick<StoreRecord, "key" | "value">): number {
  return ITEM_BYTES + key.length + (value?.length ?? 0);
}
