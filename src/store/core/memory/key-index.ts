// A hash table that finds a record's block of off-heap memory (its cell) by key. The chain pointers are stored in the
// cells. A `Map` would keep every key on the heap, where each full garbage collection would visit it.
//
// A large table is resized in steps, because moving millions of keys at once would stall the member for seconds.

import { hashText } from "../../../base/core/members/fingerprint.js";
import { BUCKET_HASH, hashKeyIn, hasKey, NEXT_IN_BUCKET } from "./record-cell.js";
import type { Address, Slabs } from "./slabs.js";
import { NOWHERE } from "./slabs.js";

const MIN_BUCKETS = 16;
/** A table up to `atOnce` is resized at once. A larger one moves `step` buckets for each added or removed key. */
const MOVED_BUCKETS = { atOnce: 4_096, step: 32 };

/** A hash table that finds the records of one shard copy by key. */
export class KeyIndex {
  size = 0;
  readonly #slabs: Slabs;
  /**
   * The seed is random to prevent hash flooding, because untrusted clients can choose keys, such as those of rate
   * limits.
   */
  readonly #seed: number;
  #buckets = new Int32Array(MIN_BUCKETS);
  /** The table before a resize that is still running. Its first `#movedCount` buckets have been emptied. */
  #old: Int32Array | undefined;
  #movedCount = 0;
  /**
   * The most recently hashed key, whose hash is cached in `#lastHash`. A write looks up the same key several times in a
   * row.
   */
  #lastKey: string | undefined;
  #lastHash = 0;

  constructor(slabs: Slabs, seed: number) {
    this.#slabs = slabs;
    this.#seed = seed;
  }

  find(key: string): Address {
    const hash = this.#hashOf(key);
    let cell = this.#firstWith(hash);
    while (cell !== NOWHERE && !hasKey(this.#slabs, cell, key)) cell = this.#nextWith(hash, cell);
    return cell;
  }

  /**
   * Visits the cells of one bucket, and returns the next bucket's cursor, or 0 after the last. A cursor counts with its
   * bits reversed, so a scan misses no key if the table is resized between its steps.
   */
  visitBucket(cursor: number, visit: (cell: Address) => void): number {
    const length = Math.min(this.#buckets.length, this.#old?.length ?? Infinity);
    let next = cursor & (length - 1);
    if (this.#old !== undefined) this.#visitEach(this.#old, next, length, visit);
    this.#visitEach(this.#buckets, next, length, visit);
    let bit = length >> 1;
    for (; (next & bit) !== 0; bit >>= 1) next ^= bit;
    return bit === 0 ? 0 : next | bit;
  }

  /** Whether a key comes before a cursor. The lowest bit in which they differ decides, at any size of the table. */
  isBefore(key: string, cursor: number): boolean {
    const difference = this.#hashOf(key) ^ cursor;
    return (cursor & difference & -difference) !== 0;
  }

  /** Adds a key, which must not be in the index already. */
  add(key: string, cell: Address): void {
    this.#add(this.#hashOf(key), cell);
  }

  /**
   * Adds the record at the address `cell`, whose key must be in Latin-1. Returns false, and adds nothing, if a key with
   * the same hash is present.
   */
  tryAdd(cell: Address): boolean {
    const hash = hashKeyIn(this.#slabs, cell, this.#seed);
    if (this.#firstWith(hash) !== NOWHERE) return false;
    this.#add(hash, cell);
    return true;
  }

  remove(cell: Address): void {
    this.relink(cell, this.#slabs.integer(cell, NEXT_IN_BUCKET));
    this.size -= 1;
    const { length } = this.#buckets;
    if (this.#old !== undefined) this.#move(MOVED_BUCKETS.step);
    else if (length > MIN_BUCKETS && this.size < length / 8) this.#resize(length / 2);
  }

  /** Redirects the bucket or chain pointer that points to `from`, so that it points to `to`. */
  relink(from: Address, to: Address): void {
    const slabs = this.#slabs;
    const hash = slabs.integer(from, BUCKET_HASH);
    const table = this.#tableOf(hash);
    const bucket = hash & (table.length - 1);
    let cell = table[bucket] as Address;
    if (cell === from) {
      table[bucket] = to;
      return;
    }
    while (slabs.integer(cell, NEXT_IN_BUCKET) !== from) cell = slabs.integer(cell, NEXT_IN_BUCKET);
    slabs.setInteger(cell, NEXT_IN_BUCKET, to);
  }

  clear(): void {
    this.#buckets = new Int32Array(MIN_BUCKETS);
    this.#old = undefined;
    this.size = 0;
  }

  #hashOf(key: string): number {
    if (key !== this.#lastKey) this.#lastHash = hashText(key, this.#seed) | 0;
    this.#lastKey = key;
    return this.#lastHash;
  }

  #add(hash: number, cell: Address): void {
    this.#slabs.setInteger(cell, BUCKET_HASH, hash);
    this.#link(cell);
    this.size += 1;
    // Quadruple the number of buckets, to keep the chains short. Each step along a chain is a CPU cache miss, and extra
    // buckets are cheap in comparison.
    if (this.#old !== undefined) this.#move(MOVED_BUCKETS.step);
    else if (this.size > this.#buckets.length) this.#resize(4 * this.#buckets.length);
  }

  #firstWith(hash: number): Address {
    const table = this.#tableOf(hash);
    return this.#seek(hash, table[hash & (table.length - 1)] as Address);
  }

  #nextWith(hash: number, after: Address): Address {
    return this.#seek(hash, this.#slabs.integer(after, NEXT_IN_BUCKET));
  }

  #seek(hash: number, from: Address): Address {
    const slabs = this.#slabs;
    let cell = from;
    while (cell !== NOWHERE && slabs.integer(cell, BUCKET_HASH) !== hash)
      cell = slabs.integer(cell, NEXT_IN_BUCKET);
    return cell;
  }

  #tableOf(hash: number): Int32Array {
    const old = this.#old;
    return old !== undefined && (hash & (old.length - 1)) >= this.#movedCount ? old : this.#buckets;
  }

  #visitEach(table: Int32Array, first: number, step: number, visit: (cell: Address) => void): void {
    for (let bucket = first; bucket < table.length; bucket += step) {
      for (let cell = table[bucket] as Address; cell !== NOWHERE;) {
        visit(cell);
        cell = this.#slabs.integer(cell, NEXT_IN_BUCKET);
      }
    }
  }

  #link(cell: Address): void {
    const hash = this.#slabs.integer(cell, BUCKET_HASH);
    const table = this.#tableOf(hash);
    const bucket = hash & (table.length - 1);
    this.#slabs.setInteger(cell, NEXT_IN_BUCKET, table[bucket] as Address);
    table[bucket] = cell;
  }

  #resize(length: number): void {
    const old = this.#buckets;
    this.#old = old;
    this.#movedCount = 0;
    this.#buckets = new Int32Array(length);
    if (old.length <= MOVED_BUCKETS.atOnce) this.#move(old.length);
  }

  #move(count: number): void {
    const old = this.#old as Int32Array;
    for (const end = Math.min(old.length, this.#movedCount + count); this.#movedCount < end;) {
      let cell = old[this.#movedCount] as Address;
      old[this.#movedCount++] = NOWHERE;
      while (cell !== NOWHERE) {
        const next = this.#slabs.integer(cell, NEXT_IN_BUCKET);
        this.#link(cell);
        cell = next;
      }
    }
    if (this.#movedCount === old.length) this.#old = undefined;
  }
}
