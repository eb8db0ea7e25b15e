// The Redis keys of all databases, over the records of the store. It keeps recently used collections decoded.
//
// Invariant: after `save`, the records say everything. So a new `Keyspace` may replace this one between two batches,
// and must replace it when the records change in any other way.

import type { AtomicView } from "../../../store/core/atomic/atomic-view.js";
import { classOf } from "../../../store/core/memory/record-classes.js";
import { LIMITS } from "../limits.js";
import { detached, unpack } from "../packing.js";
import { Refusal } from "../replies.js";
import type { ChainWalks } from "./chain-walks.js";
import { HEAP_BYTES, MemoryMeter } from "./memory-meter.js";
import {
  DATABASE_COUNT,
  databaseIn,
  expiryIn,
  HEAD_START_BYTES,
  HIDDEN_DATABASE,
  headKeyOf,
  isHashed,
  marksOf,
  type Type,
  typeIn,
} from "./stored-format.js";
import { Trash } from "./trash.js";
import { type Address, Value, type ValueHost } from "./value.js";

/** The decoded values may take about this much of the heap. */
const DECODED_BYTES = 16 * 1_048_576;
/** The heap that a decoded value takes in addition to its head's bytes. */
const VALUE_BYTES = 1_000;
/** A value with more pages keeps its index of them when its items are freed, because loading it reads each page. */
const INDEXED_PAGES = 16;
/** The heap that a page takes in an index. */
const PAGE_BYTES = 160;
const TRASH_KEY = "trash";

export interface KeyspaceHost {
  readonly walks: ChainWalks;
  /** The indexes of pages may take about this much of the heap. */
  readonly indexBytes: number;
  sha256(key: string): string;
  /** Called when a key that was absent has got a value. */
  onAdded(address: Address): void;
  /** Called at a value's first change since it was saved, and when it is deleted. */
  onChanged(address: Address): void;
  /** Called at every change. */
  onModified(address: Address): void;
  /** Called before a value is saved, and before it leaves its key. */
  onSaving(value: Value): void;
  onLeaving(value: Value): void;
  onSaved(value: Value): void;
  onDeleted(address: Address): void;
  onExpired(address: Address): void;
}

/** A key that a scan has found. */
export interface Found {
  readonly key: string;
  readonly type: Type;
}

export class Keyspace implements ValueHost {
  /** Whole milliseconds since 1970. */
  nowMs = 0;
  /** Counts the lookups that have found a value, and those that have not. */
  hits = 0;
  misses = 0;
  /** Counts the changes, so that the primary can tell whether a command has made one. */
  changes = 0;
  /** What the running unit's latest counted lookup has found. */
  lastFound: Value | undefined;
  readonly meter = new MemoryMeter();
  readonly walks: ChainWalks;
  readonly trash: Trash;
  readonly #view: AtomicView;
  readonly #host: KeyspaceHost;
  /** The unsaved values, and the collections that were used lately, by the keys of their heads. */
  #values = new Map<string, Value>();
  #dirty: Value[] = [];
  /** The head that the running command, transaction or script has changed last. */
  #changedInUnit: string | undefined;
  #decodedBytes = 0;
  #indexBytes = 0;

  constructor(view: AtomicView, host: KeyspaceHost) {
    this.#view = view;
    this.#host = host;
    this.walks = host.walks;
    this.trash = new Trash(this, {
      find: () => this.peek(HIDDEN_DATABASE, TRASH_KEY),
      create: () => this.create(HIDDEN_DATABASE, TRASH_KEY, "list"),
      delete: (value) => this.delete(value),
    });
  }

  /** Called before each command, transaction or script. A merge must not tear the changes between two calls. */
  beginUnit(): void {
    this.#changedInUnit = undefined;
    this.lastFound = undefined;
    this.walks.mayPostpone = true;
  }

  /** Returns the key's value. An expired key is absent, and a batch that may write deletes it. */
  find(database: number, key: string): Value | undefined {
    const value = this.inspect(database, key);
    if (value !== undefined) this.#view.use(value.address.headKey);
    return value;
  }

  /** Like {@link find}, but does not delay the key's eviction. */
  inspect(database: number, key: string): Value | undefined {
    const value = this.peek(database, key);
    if (value === undefined) this.misses += 1;
    else this.hits += 1;
    this.lastFound = value;
    return value;
  }

  /** Like {@link inspect}, but counts no hit or miss. */
  peek(database: number, key: string): Value | undefined {
    return this.live(this.#addressOf(database, key));
  }

  live(address: Address): Value | undefined {
    const value = this.stored(address);
    if (value === undefined || !this.#isPast(value.expiresAtMs)) return value;
    if (this.#view.isWrite) this.expire(value);
    else this.#view.revoke(address.headKey);
    return undefined;
  }

  /** Deletes a value because its lifetime has ended. */
  expire(value: Value): void {
    this.delete(value);
    this.#host.onExpired(value.address);
  }

  /** Returns the value even if it has expired. */
  stored(address: Address): Value | undefined {
    const { headKey } = address;
    this.#view.noteRead(headKey);
    const known = this.#values.size === 0 ? undefined : this.#values.get(headKey);
    const head = known === undefined ? this.read(headKey) : undefined;
    if (head === undefined) return known;
    const value = Value.decode(this, address, head);
    if (value.sequences.length === 0) return value;
    // The key is a slice of a request, which would otherwise stay alive uncounted.
    value.address = { ...address, key: detached(address.key) };
    this.#values.set(headKey, value);
    this.onDecoded(VALUE_BYTES + 2 * head.length);
    return value;
  }

  /** Gives the key an empty value, in place of any that it has. */
  create(database: number, key: string, type: Type): Value {
    const value = new Value(this, this.#addressOf(database, key), type);
    this.#place(value);
    return value;
  }

  /** Moves a value to another key, in place of any value that it has. */
  move(value: Value, database: number, key: string): void {
    const address = this.#addressOf(database, key);
    this.#host.onLeaving(value);
    this.#vacate(value);
    value.address = address;
    this.#place(value);
  }

  delete(value: Value): void {
    this.#host.onLeaving(value);
    value.discardSequences();
    this.#vacate(value);
  }

  /** Changes nothing for clients, but keeps a lost copy that returns from reviving the key. */
  deleteAbsent(database: number, key: string): void {
    this.write(this.#addressOf(database, key).headKey, undefined);
  }

  /** Returns the address of a head record, or undefined for any other record. */
  addressIn(recordKey: string): Address | undefined {
    const database = databaseIn(recordKey);
    if (database === undefined || database > HIDDEN_DATABASE) return undefined;
    if (!isHashed(recordKey)) return { database, key: recordKey.slice(1), headKey: recordKey };
    const head = this.read(recordKey);
    const key = head && unpack(head, 1)[Number(expiryIn(head) !== undefined)];
    return key === undefined ? undefined : { database, key, headKey: recordKey };
  }

  /** Returns a number that differs after each change of the key, also at another primary. It is 0 for an absent key. */
  versionOf(database: number, key: string): number {
    const value = this.peek(database, key);
    if (value === undefined) return 0;
    this.save();
    return this.#view.stampOf(value.address.headKey);
  }

  /** Counts a database's keys, and those with a lifetime. As in Redis, an expired key counts until it is deleted. */
  countsOf(database: number): { readonly keys: number; readonly expiring: number } {
    this.save();
    return countsIn(this.#view.counts(), database);
  }

  /** Like {@link countsOf}, for all databases together. */
  totals(): { keys: number; expiring: number } {
    this.save();
    return totalsIn(this.#view.counts());
  }

  /**
   * Visits about `count` records from a cursor on, and returns the next cursor or 0, and the database's keys among
   * them. A key that exists from cursor 0 to the end is returned at least once.
   */
  scan(
    database: number,
    cursor: number,
    count: number,
    matches?: (key: string) => boolean,
  ): { cursor: number; found: Found[] } {
    this.save();
    const found: Found[] = [];
    const next = this.#view.scan(cursor, count, HEAD_START_BYTES, (recordKey, start) => {
      if (databaseIn(recordKey) !== database || this.#isPast(expiryIn(start))) return;
      const { key } = this.addressIn(recordKey) as Address;
      if (matches?.(key) === false) return;
      this.meter.lend(key.length + 2 * HEAP_BYTES.lentItem);
      found.push({ key, type: typeIn(start) });
    });
    return { cursor: next, found };
  }

  /** Returns a cursor that starts a scan at the fraction `share` of the keys, from 0 to below 1. */
  cursorAt(share: number): number {
    return this.#view.cursorAt(share);
  }

  /** Writes all changed values to the records. */
  save(): void {
    if (this.#dirty.length === 0) return;
    for (const value of this.#dirty) {
      const { headKey } = value.address;
      if (!value.isDirty) continue;
      this.#host.onSaving(value);
      value.save();
      this.#host.onSaved(value);
      if (value.sequences.length === 0) this.#values.delete(headKey);
      else this.#decodedBytes += VALUE_BYTES;
    }
    this.#dirty = [];
  }

  /** Call it after `save`, when the records of these keys have been set back. */
  reload(addresses: readonly Address[]): void {
    for (const address of addresses) {
      this.#values.delete(address.headKey);
      const value = this.stored(address);
      if (value === undefined) this.#host.onDeleted(address);
      else this.#host.onSaved(value);
    }
  }

  /** Frees decoded values if they take too much memory. Call it after `save`, when no command holds a value. */
  trim(): void {
    if (this.#indexBytes > this.#host.indexBytes) {
      this.#values = new Map();
      this.#indexBytes = 0;
    }
    if (this.#decodedBytes <= DECODED_BYTES) return;
    const kept = new Map<string, Value>();
    for (const value of this.#values.values()) {
      if (!value.sequences.some(({ loadedPages }) => loadedPages > INDEXED_PAGES)) continue;
      value.unload();
      kept.set(value.address.headKey, value);
    }
    this.#values = kept;
    this.#decodedBytes = 0;
  }

  read(recordKey: string): string | undefined {
    return this.#view.read(recordKey);
  }

  write(recordKey: string, text: string | undefined): void {
    const isUsers = (databaseIn(recordKey) ?? HIDDEN_DATABASE) < HIDDEN_DATABASE;
    this.#view.write(recordKey, text, isUsers);
  }

  onProlonged(): void {
    this.#view.keepReaders();
  }

  discard(reference: string): void {
    this.trash.add(reference);
  }

  newId(): number {
    return this.#view.newStamp();
  }

  onDecoded(bytes: number): void {
    this.#decodedBytes += bytes;
    this.meter.keep(bytes);
  }

  onIndexed(pageCount: number): void {
    this.#indexBytes += pageCount * PAGE_BYTES;
    this.meter.keep(pageCount * PAGE_BYTES);
  }

  onChanged(value: Value): void {
    this.#noteChange(value.address);
    if (value.isDirty) return;
    this.meter.keep(HEAP_BYTES.changedValue + value.address.key.length);
    this.#values.set(value.address.headKey, value);
    this.#dirty.push(value);
    this.#host.onChanged(value.address);
  }

  #noteChange(address: Address): void {
    const { database, headKey } = address;
    this.#host.onModified(address);
    const earlier = this.#changedInUnit;
    this.changes += 1;
    if (database === HIDDEN_DATABASE || headKey === earlier) return;
    this.#changedInUnit = headKey;
    if (earlier === undefined) return;
    this.#view.join(earlier);
    this.#view.join(headKey);
  }

  #addressOf(database: number, key: string): Address {
    if (key.length > LIMITS.keyBytes) throw new Refusal("a key of over 512 KiB", "shorten it");
    return { database, key, headKey: headKeyOf(database, key, this.#host.sha256) };
  }

  /** As in Redis, a key still exists in the millisecond of its expiry time. So it never expires early. */
  #isPast(expiresAtMs: Value["expiresAtMs"]): boolean {
    return expiresAtMs !== undefined && expiresAtMs < this.nowMs;
  }

  #place(value: Value): void {
    const old = this.live(value.address);
    if (old === undefined) this.#host.onAdded(value.address);
    else {
      this.#host.onLeaving(old);
      old.discardSequences();
      old.isDirty = false;
    }
    value.onChanged();
  }

  #vacate(value: Value): void {
    const { address } = value;
    this.#noteChange(address);
    this.meter.keep(HEAP_BYTES.record + address.key.length);
    value.isDirty = false;
    this.#values.delete(address.headKey);
    this.write(address.headKey, undefined);
    this.#host.onDeleted(address);
    this.#host.onChanged(address);
  }
}

/** Counts the keys of all databases, from the counts of the records by class. */
export function totalsIn(counts: Int32Array): { keys: number; expiring: number } {
  const totals = { keys: 0, expiring: 0 };
  for (let database = 0; database < DATABASE_COUNT; database += 1) {
    const { keys, expiring } = countsIn(counts, database);
    totals.keys += keys;
    totals.expiring += expiring;
  }
  return totals;
}

function countsIn(counts: Int32Array, database: number): { keys: number; expiring: number } {
  const countOf = (parity: 0 | 1): number =>
    marksOf(database).reduce(
      (sum, mark) => sum + (counts[classOf(mark.charCodeAt(0), parity)] ?? 0),
      0,
    );
  return { keys: countOf(0) + countOf(1), expiring: countOf(1) };
}
