// Finds a record's cell by its key: a hash table whose chains stand in the cells. A Map would keep every key in the
// heap, where each full collection visits it.

import { hashText } from "../../../base/core/fingerprint.js";
import { BUCKET_HASH, hasKey, NEXT_IN_BUCKET } from "./record-cell.js";
import type { Address, Slabs } from "./slabs.js";
import { NOWHERE } from "./slabs.js";

const LEAST_BUCKETS = 16;

/** The keys of one copy. */
export class KeyIndex {
  size = 0;
  readonly #slabs: Slabs;
  /** Random, because strangers choose the keys of rate limits. */
  readonly #seed: number;
  #buckets = new Int32Array(LEAST_BUCKETS);

  constructor(slabs: Slabs, seed: number) {
    this.#slabs = slabs;
    this.#seed = seed;
  }

  find(key: string): Address {
    const slabs = this.#slabs;
    const hash = hashText(key, this.#seed) | 0;
    let cell = this.#buckets[hash & (this.#buckets.length - 1)] as Address;
    for (; cell !== NOWHERE; cell = slabs.integer(cell, NEXT_IN_BUCKET))
      if (slabs.integer(cell, BUCKET_HASH) === hash && hasKey(slabs, cell, key)) break;
    return cell;
  }

  /** The key must be absent. */
  add(key: string, cell: Address): void {
    this.#slabs.setInteger(cell, BUCKET_HASH, hashText(key, this.#seed));
    this.#link(cell);
    this.size += 1;
    // Each step along a chain misses the processor's cache, so buckets are cheap beside it.
    if (this.size > this.#buckets.length) this.#resize(4 * this.#buckets.length);
  }

  remove(cell: Address): void {
    this.relink(cell, this.#slabs.integer(cell, NEXT_IN_BUCKET));
    this.size -= 1;
    const { length } = this.#buckets;
    if (length > LEAST_BUCKETS && this.size < length / 8) this.#resize(length / 2);
  }

  /** Makes whatever points to one cell point to another. */
  relink(from: Address, to: Address): void {
    const slabs = this.#slabs;
    const bucket = this.#bucketOf(from);
    let cell = this.#buckets[bucket] as Address;
    if (cell === from) {
      this.#buckets[bucket] = to;
      return;
    }
    while (slabs.integer(cell, NEXT_IN_BUCKET) !== from) cell = slabs.integer(cell, NEXT_IN_BUCKET);
    slabs.setInteger(cell, NEXT_IN_BUCKET, to);
  }

  clear(): void {
    this.#buckets = new Int32Array(LEAST_BUCKETS);
    this.size = 0;
  }

  #bucketOf(cell: Address): number {
    return this.#slabs.integer(cell, BUCKET_HASH) & (this.#buckets.length - 1);
  }

  #link(cell: Address): void {
    const bucket = this.#bucketOf(cell);
    this.#slabs.setInteger(cell, NEXT_IN_BUCKET, this.#buckets[bucket] as Address);
    this.#buckets[bucket] = cell;
  }

  #resize(length: number): void {
    const before = this.#buckets;
    this.#buckets = new Int32Array(length);
    for (let cell of before) {
      while (cell !== NOWHERE) {
        const next = this.#slabs.integer(cell, NEXT_IN_BUCKET);
        this.#link(cell);
        cell = next;
      }
    }
  }
}
