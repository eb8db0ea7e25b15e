// The records of one copy, by key. Values are kept in order of use, and tombstones in order of arrival.
//
// Invariant: a key has at most one record, and the digest and the byte counts are sums over all records.

import { assert, isAsserting } from "../../../base/core/assert.js";
import { KEY_SEED, keyHashOf } from "../../../routing/core/owner-set.js";
import type { PackedValues, RecordName } from "../model/store-frames.js";
import type { RecordVersion, StoreRecord } from "../model/store-record.js";
import { asOf, keyOfPrefix, prefixIn } from "../model/store-record.js";
import { CellList } from "./cell-list.js";
import { KeyIndex } from "./key-index.js";
import { unpack } from "./packed-values.js";
import type { StoredKind } from "./record-cell.js";
import * as cells from "./record-cell.js";
import { CLASS_COUNT } from "./record-classes.js";
import { RecordSnapshot } from "./record-snapshot.js";
import type { Address, Slabs } from "./slabs.js";
import { NOWHERE } from "./slabs.js";

/**
 * Throttles the scans for expired values. The minimum interval between two scans is this many milliseconds for each
 * value in the table.
 */
const EXPIRY_PAUSE_MS = 0.05;

/** A scan's cursor is a bucket's cursor, plus this factor times a tag of the table's hash seed. */
const CURSOR_TAG = 2 ** 31;

/** The memory in which all tables of one store keep their records. */
export interface RecordMemory {
  readonly slabs: Slabs;
  readonly hashSeed: number;
  readonly isAtomic?: boolean;
}

/** Stores the values and tombstones of one copy outside the heap. */
export class RecordTable {
  readonly #shard: number;
  readonly #slabs: Slabs;
  readonly #owner: number;
  readonly #onGrown: (bytes: number) => void;
  readonly #index: KeyIndex;
  /** One list for each stored kind of record. */
  #lists: readonly CellList[];
  /**
   * The length of every prefix for which `clear` has stored a tombstone in this table. `isCleared` checks only prefixes
   * of these lengths.
   */
  readonly #prefixLengths = new Set<number>();
  /** The number of values in each class. Only the tables of an atomic store count them. */
  readonly #classCounts: Int32Array | undefined;
  readonly #cursorBase: number;
  /** Whether a resync has marked the records. Only that resync may then reorder them. */
  #isMarking = false;
  #digest = 0;
  /** A lower bound on the expiry times of all values. */
  #expiresAtMs = Infinity;
  #expiredAtMs = 0;

  constructor(shard: number, memory: RecordMemory, onGrown: (bytes: number) => void) {
    const { slabs, hashSeed, isAtomic } = memory;
    this.#classCounts = isAtomic ? new Int32Array(CLASS_COUNT) : undefined;
    this.#cursorBase = CURSOR_TAG * (1 + (hashSeed >>> 12));
    this.#shard = shard;
    this.#slabs = slabs;
    this.#onGrown = onGrown;
    this.#index = new KeyIndex(slabs, hashSeed);
    this.#lists = cells.STORED_KINDS.map(() => new CellList(slabs));
    this.#owner = slabs.addOwner((from, to) => {
      this.#index.relink(from, to);
      this.#listWith(to).onMoved(from, to);
    });
  }

  get valueCount(): number {
    return this.#values.size;
  }

  get size(): number {
    return this.#index.size;
  }

  /** A checksum over the keys and versions of all records. It is never 0. */
  get digest(): number {
    return 1 + (this.#digest >>> 0);
  }

  /** The timestamp of the last use of the least recently used value, or Infinity if there are no values. */
  get oldestUse(): number {
    return this.valueCount === 0 ? Infinity : this.#useOf(this.#values.first);
  }

  /** The value that was used least recently. */
  get oldest(): StoreRecord | undefined {
    return this.valueCount === 0 ? undefined : this.#recordIn(this.#values.first);
  }

  bytesOf(kind: StoredKind): number {
    return this.#listOf(kind).bytes;
  }

  /** Returns a copy of the number of values in each class. */
  classCounts(): Int32Array {
    return Int32Array.from(this.#classCounts ?? []);
  }

  /** Whether a scan from this cursor begins at the start, because it is 0 or comes from another member's table. */
  isStart(cursor: number): boolean {
    return cursor - (cursor % CURSOR_TAG) !== this.#cursorBase;
  }

  /** Whether a scan that has returned this cursor is past the key's place. */
  hasPassed(cursor: number, key: string): boolean {
    return !this.isStart(cursor) && this.#index.isBefore(key, cursor % CURSOR_TAG);
  }

  cursorAt(share: number): number {
    return this.#cursorBase + Math.floor(share * CURSOR_TAG);
  }

  /** Visits at least `count` values, each with the first `startBytes` of its bytes. Returns the next cursor, or 0. */
  scan(
    cursor: number,
    count: number,
    startBytes: number,
    visit: (key: string, start: string) => void,
  ): number {
    const slabs = this.#slabs;
    let left = count;
    const visitCell = (cell: Address): void => {
      left -= 1;
      if (this.#listWith(cell) === this.#values)
        visit(cells.keyIn(slabs, cell), cells.valueStartIn(slabs, cell, startBytes));
    };
    let bucket = this.isStart(cursor) ? 0 : cursor % CURSOR_TAG;
    do bucket = this.#index.visitBucket(bucket, visitCell);
    while (bucket !== 0 && left > 0);
    return bucket === 0 ? 0 : this.#cursorBase + bucket;
  }

  /**
   * Returns all keys. Deleted keys come first, so that a merge sees a cleared prefix before the keys that it covers.
   */
  keys(): string[] {
    const keys: string[] = [];
    for (const list of [this.#listOf("deleted"), this.#listOf("expired"), this.#values])
      for (let cell = list.first; cell !== NOWHERE; cell = list.after(cell))
        keys.push(cells.keyIn(this.#slabs, cell));
    return keys;
  }

  /**
   * Takes a snapshot of the records, to bring another member's copy up to date. If the receiver has already seen a
   * record (according to its version vector, `seenBy`), only the record's hash is included. A record that has expired
   * at `clockMs` is always included in full.
   */
  snapshot(
    seenBy: { hasSeen(version: RecordVersion): boolean } | undefined,
    clockMs: number,
  ): RecordSnapshot {
    const slabs = this.#slabs;
    const snapshot = new RecordSnapshot(slabs, this.#index);
    for (const list of this.#lists) {
      if (list === this.#values && seenBy === undefined) {
        if (list.size > 0) snapshot.beginScan();
        continue;
      }
      for (let cell = list.first; cell !== NOWHERE; cell = list.after(cell)) {
        const isSeen = seenBy?.hasSeen(cells.versionIn(slabs, cell)) === true;
        if (isSeen && !this.#isExpired(cell, clockMs)) snapshot.addName(cell);
        else snapshot.add(cell);
      }
    }
    return snapshot;
  }

  /**
   * Marks all records in constant time, or ends the marking. A record loses its mark when its key is written, so a
   * resync finds the records that its holder lacks without a list of all keys.
   */
  setMarks(areSet: boolean): void {
    this.#isMarking = areSet;
    for (const list of this.#lists) list.lastMarked = areSet ? list.last : NOWHERE;
  }

  /** Removes the marks one by one, and yields each record that had one. The caller may remove that record. */
  *takeMarked(): Generator<StoreRecord> {
    for (const list of this.#lists) {
      while (list.lastMarked !== NOWHERE) {
        const cell = list.first;
        list.moveToEnd(cell);
        yield this.#recordIn(cell);
      }
    }
    this.#isMarking = false;
  }

  /**
   * Calls `visit` with each record's hashes and expiry time, and with a function that reads its key. The tombstone of an
   * expired value has no hashes. If `visit` returns true, the record loses its mark.
   */
  eachName(visit: (name: RecordName | undefined, key: () => string) => boolean): void {
    let cell = NOWHERE;
    const key = (): string => cells.keyIn(this.#slabs, cell);
    for (const list of this.#lists) {
      const hasNames = list !== this.#listOf("expired");
      for (cell of list.cells())
        if (visit(hasNames ? cells.nameIn(this.#slabs, cell) : undefined, key))
          list.moveToEnd(cell);
    }
  }

  /**
   * Iterates over the records of one kind. Finish the iteration synchronously, and during it remove only the record
   * that was just yielded.
   */
  *all(kind: StoredKind): Generator<StoreRecord> {
    const list = this.#listOf(kind);
    for (let cell = list.first; cell !== NOWHERE;) {
      const record = this.#recordIn(cell);
      cell = list.after(cell);
      yield record;
    }
  }

  /** Whether the predicate holds for every record's version. It is cheap, because it reads neither keys nor values. */
  everyVersion(holds: (version: RecordVersion) => boolean): boolean {
    for (const list of this.#lists)
      for (let cell = list.first; cell !== NOWHERE; cell = list.after(cell))
        if (!holds(cells.versionIn(this.#slabs, cell))) return false;
    return true;
  }

  /**
   * Returns the key's record, as a tombstone if it has expired at `clockMs`. Without `clockMs`, returns the record as
   * stored.
   */
  get(key: string, clockMs = 0): StoreRecord | undefined {
    const cell = this.#index.find(key);
    return cell === NOWHERE ? undefined : asOf(this.#recordIn(cell, key), clockMs);
  }

  /** Whether the record is a value that a later `clear` of one of its key's prefixes has deleted. */
  isCleared({ kind, key, stamp }: StoreRecord): boolean {
    if (kind !== "value") return false;
    for (const length of this.#prefixLengths) {
      const clear = this.get(keyOfPrefix(key.slice(0, length)));
      if (clear !== undefined && clear.stamp > stamp) return true;
    }
    return false;
  }

  put(record: StoreRecord): void {
    const { kind, key, expiresAtMs } = record;
    if (kind === "forgotten") return this.remove(key);
    const cell = this.#cellFor(record);
    cells.writeVersion(this.#slabs, cell, record);
    this.#count(cell, 1).push(cell);
    if (isAsserting()) assert(this.#listedCount === this.size, "each key has one record");
    if (kind === "value") this.#noteExpiry(expiresAtMs);
    else if (prefixIn(key) !== undefined) this.#prefixLengths.add(key.length - 1);
  }

  /**
   * Adds a received batch of encoded values to the table. A value whose key may already be in the table is not added,
   * and is returned as a record instead.
   */
  addPacked(packed: PackedValues, onAdded?: (record: StoreRecord) => void): StoreRecord[] {
    const slabs = this.#slabs;
    const others: StoreRecord[] = [];
    for (const cell of unpack(slabs, packed, this.#owner)) {
      if (this.#index.tryAdd(cell)) {
        slabs.setInteger(cell, cells.KEY_HASH, cells.hashKeyIn(slabs, cell, KEY_SEED));
        this.#count(cell, 1).push(cell);
        this.#noteExpiry(slabs.float(cell, cells.EXPIRY));
        onAdded?.(this.#recordIn(cell));
      } else {
        others.push(this.#recordIn(cell));
        slabs.free(cell);
      }
    }
    return others;
  }

  remove(key: string): void {
    const cell = this.#index.find(key);
    if (cell !== NOWHERE) this.#free(cell);
  }

  /**
   * Marks a value as most recently used. Returns the timestamp of its previous use, or undefined if the key has no
   * value.
   */
  use(key: string, stamp: number): number | undefined {
    const cell = this.#index.find(key);
    if (cell === NOWHERE || this.#listWith(cell) !== this.#values) return undefined;
    const before = this.#useOf(cell);
    if (!this.#isMarking) this.#values.moveToEnd(cell);
    this.#slabs.setFloat(cell, cells.USED, stamp);
    return before;
  }

  /**
   * Sorts the values into LRU order, because transfers and merges add values out of order. A last-use time that is
   * later than `stamp`, which can come from another member's clock, is lowered to `stamp`.
   */
  sortByUse(stamp: number): void {
    const values = this.#values;
    for (const cell of values.cells().sort((a, b) => this.#useOf(a) - this.#useOf(b))) {
      values.moveToEnd(cell);
      if (this.#useOf(cell) > stamp) this.#slabs.setFloat(cell, cells.USED, stamp);
    }
  }

  /** Replaces expired values with tombstones. Returns the number of values scanned. */
  expire(clockMs: number): number {
    const { valueCount } = this;
    if (this.#isMarking) return 0;
    if (clockMs < Math.max(this.#expiresAtMs, this.#expiredAtMs + valueCount * EXPIRY_PAUSE_MS))
      return 0;
    this.#expiresAtMs = Infinity;
    this.#expiredAtMs = clockMs;
    for (let cell = this.#values.first; cell !== NOWHERE;) {
      const next = this.#values.after(cell);
      const atMs = this.#slabs.float(cell, cells.EXPIRY);
      if (atMs === 0 || atMs > clockMs) this.#noteExpiry(atMs);
      else this.put(asOf(this.#recordIn(cell), clockMs));
      cell = next;
    }
    return valueCount;
  }

  /** Frees all records. Nothing may be put afterwards. */
  discard(): void {
    for (const list of this.#lists) {
      this.#slabs.freeAll(list.walk());
      this.#onGrown(-list.bytes);
    }
    this.#lists = this.#lists.map(() => new CellList(this.#slabs));
    this.#index.clear();
    this.#slabs.removeOwner(this.#owner);
  }

  get #listedCount(): number {
    return this.#lists.reduce((sum, { size }) => sum + size, 0);
  }

  get #values(): CellList {
    return this.#lists[0] as CellList;
  }

  #listOf(kind: StoredKind): CellList {
    return this.#lists[cells.STORED_KINDS.indexOf(kind)] as CellList;
  }

  #listWith(cell: Address): CellList {
    return this.#lists[cells.kindIn(this.#slabs, cell)] as CellList;
  }

  #isExpired(cell: Address, clockMs: number): boolean {
    const list = this.#listWith(cell);
    if (list !== this.#values) return list === this.#listOf("expired");
    const atMs = this.#slabs.float(cell, cells.EXPIRY);
    return atMs !== 0 && atMs <= clockMs;
  }

  #useOf(cell: Address): number {
    return this.#slabs.float(cell, cells.USED);
  }

  #recordIn(cell: Address, key = cells.keyIn(this.#slabs, cell)): StoreRecord {
    return cells.recordIn(this.#slabs, cell, this.#shard, key);
  }

  /** Returns a new or reused block of off-heap memory that contains the record's key and is not in any list. */
  #cellFor(record: StoreRecord): Address {
    const { key } = record;
    const slabs = this.#slabs;
    const bytes = cells.cellBytesOf(record);
    const old = this.#index.find(key);
    if (old !== NOWHERE && slabs.suits(old, bytes)) {
      this.#count(old, -1).remove(old);
      return old;
    }
    if (old !== NOWHERE) this.#free(old);
    const cell = slabs.allocate(bytes, this.#owner);
    cells.writeKey(slabs, cell, key);
    slabs.setInteger(cell, cells.KEY_HASH, keyHashOf(key));
    this.#index.add(key, cell);
    return cell;
  }

  #free(cell: Address): void {
    this.#count(cell, -1).remove(cell);
    this.#index.remove(cell);
    this.#slabs.free(cell);
  }

  /**
   * Adds the record at `cell` to the digest and byte counts, or subtracts it. Returns the list for the record's kind.
   */
  #count(cell: Address, sign: 1 | -1): CellList {
    const list = this.#listWith(cell);
    const growth = sign * cells.countedBytesIn(this.#slabs, cell);
    this.#digest = (this.#digest + sign * cells.digestIn(this.#slabs, cell)) | 0;
    list.bytes += growth;
    const counts = this.#classCounts;
    if (counts !== undefined && list === this.#values) {
      const valueClass = cells.classIn(this.#slabs, cell);
      counts[valueClass] = (counts[valueClass] as number) + sign;
    }
    this.#onGrown(growth);
    return list;
  }

  #noteExpiry(atMs: number): void {
    if (atMs !== 0) this.#expiresAtMs = Math.min(this.#expiresAtMs, atMs);
  }
}
