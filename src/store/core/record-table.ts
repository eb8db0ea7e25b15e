// The records of one copy, by key.
//
// Invariant: a key has at most one record, and the digest and the byte counts are sums over all records.

import { keyHashOf } from "../../routing/core/owner-set.js";
import { expiryIn, pack, unpack } from "./packed-record.js";
import type { StoreRecord, TombstoneKind } from "./store-record.js";
import { asOf, keyOfPrefix, prefixIn, sizeOf } from "./store-record.js";

type StoredKind = "value" | TombstoneKind;

/** Values and tombstones. */
export class RecordTable {
  readonly #shard: number;
  readonly #onGrown: (bytes: number) => void;
  /** Tombstones stand in the order in which they came. */
  readonly #packed: Record<StoredKind, Map<string, string>> = {
    value: new Map(),
    deleted: new Map(),
    expired: new Map(),
  };
  readonly #bytes: Record<StoredKind, number> = { value: 0, deleted: 0, expired: 0 };
  /** The lengths of the prefixes that have had a tombstone. */
  readonly #prefixLengths = new Set<number>();
  #digest = 0;
  /** No value expires earlier. */
  #expiresAtMs = Infinity;

  constructor(shard: number, onGrown: (bytes: number) => void) {
    this.#shard = shard;
    this.#onGrown = onGrown;
  }

  get valueCount(): number {
    return this.#packed.value.size;
  }

  get size(): number {
    return this.valueCount + this.#packed.deleted.size + this.#packed.expired.size;
  }

  /** Never 0. Release 0.3.0 computes the same. */
  get digest(): number {
    return 1 + (this.#digest >>> 0);
  }

  bytesOf(kind: StoredKind): number {
    return this.#bytes[kind];
  }

  valueKeys(): Iterable<string> {
    return this.#packed.value.keys();
  }

  /** Deletes come first, so that a merge knows the cleared prefixes before it meets their keys. */
  keys(): string[] {
    const { deleted, expired, value } = this.#packed;
    return [...deleted.keys(), ...expired.keys(), ...value.keys()];
  }

  *all(kind: StoredKind): Generator<StoreRecord> {
    for (const [key, packed] of this.#packed[kind]) yield unpack(kind, this.#shard, key, packed);
  }

  /** Without a time, the record as it is stored. */
  get(key: string, clockMs = 0): StoreRecord | undefined {
    const record = this.#find("value", key);
    if (record !== undefined) return asOf(record, clockMs);
    return this.#find("deleted", key) ?? this.#find("expired", key);
  }

  /** Whether a later `clear` covers the value. */
  isCleared({ kind, key, stamp }: StoreRecord): boolean {
    if (kind !== "value") return false;
    for (const length of this.#prefixLengths) {
      const clear = this.#find("deleted", keyOfPrefix(key.slice(0, length)));
      if (clear !== undefined && clear.stamp > stamp) return true;
    }
    return false;
  }

  put(record: StoreRecord): void {
    const { kind, key, expiresAtMs } = record;
    if (kind === "forgotten") return this.remove(key);
    const old = this.get(key);
    if (old?.kind === "value" && kind === "value") this.#count(old, -1);
    else if (old !== undefined) this.remove(key);
    this.#packed[kind].set(key, pack(record));
    this.#count(record, 1);
    if (kind === "value") this.#noteExpiry(expiresAtMs);
    else if (prefixIn(key) !== undefined) this.#prefixLengths.add(key.length - 1);
  }

  remove(key: string): void {
    const old = this.get(key);
    if (old === undefined) return;
    this.#packed[old.kind as StoredKind].delete(key);
    this.#count(old, -1);
  }

  /** Replaces the expired values by tombstones. Returns the number of values that it has looked at. */
  expire(clockMs: number): number {
    if (clockMs < this.#expiresAtMs) return 0;
    const { valueCount } = this;
    this.#expiresAtMs = Infinity;
    for (const [key, packed] of this.#packed.value) {
      const atMs = expiryIn(packed);
      if (atMs === 0 || atMs > clockMs) this.#noteExpiry(atMs);
      else this.put(asOf(unpack("value", this.#shard, key, packed), clockMs));
    }
    return valueCount;
  }

  #find(kind: StoredKind, key: string): StoreRecord | undefined {
    const packed = this.#packed[kind].get(key);
    return packed === undefined ? undefined : unpack(kind, this.#shard, key, packed);
  }

  #count(record: StoreRecord, sign: 1 | -1): void {
    const keyHash = keyHashOf(record.key);
    const version = (record.stamp | 0) ^ Math.imul(record.touched | 0, 31);
    const growth = sign * sizeOf(record);
    this.#digest = (this.#digest + sign * Math.imul(keyHash | 1, version ^ keyHash)) | 0;
    this.#bytes[record.kind as StoredKind] += growth;
    this.#onGrown(growth);
  }

  #noteExpiry(atMs: number): void {
    if (atMs !== 0) this.#expiresAtMs = Math.min(this.#expiresAtMs, atMs);
  }
}
