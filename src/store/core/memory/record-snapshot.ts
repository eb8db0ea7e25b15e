// A snapshot of the records that a table had when a resync began, grouped by the form in which they are sent. It
// identifies records by hash and not by memory address, because compaction moves records. It avoids storing keys,
// because creating the strings would cost more than the rest of the transfer.
//
// Invariant: each of those records is either sent as a hash (`names`), packed as raw bytes, listed in `keys`, or has
// since been removed.

import type { PackedValues, RecordName } from "../model/store-frames.js";
import type { KeyIndex } from "./key-index.js";
import { isPackable, pack, packedBytesOf } from "./packed-values.js";
import { BUCKET_HASH, keyIn, nameIn } from "./record-cell.js";
import type { Address, Slabs } from "./slabs.js";
import { NOWHERE } from "./slabs.js";

/** The records that one resync has to send. */
export class RecordSnapshot {
  /**
   * The hashes and expiry times that are sent in place of records that the receiver should already have, by record
   * digest.
   */
  readonly names = new Map<number, RecordName>();
  /**
   * The keys of the records that cannot be sent as raw bytes (packed). The set is complete only after all other records
   * have been packed.
   */
  readonly keys = new Set<string>();
  readonly #slabs: Slabs;
  readonly #index: KeyIndex;
  readonly #hashes: number[] = [];
  #next = 0;

  constructor(slabs: Slabs, index: KeyIndex) {
    this.#slabs = slabs;
    this.#index = index;
  }

  get isPacked(): boolean {
    return this.#next === this.#hashes.length;
  }

  add(cell: Address): void {
    const slabs = this.#slabs;
    if (isPackable(slabs, cell)) this.#hashes.push(slabs.integer(cell, BUCKET_HASH));
    else this.keys.add(keyIn(slabs, cell));
  }

  addName(cell: Address): void {
    const name = nameIn(this.#slabs, cell);
    if (this.names.has(name.digest)) this.add(cell);
    else this.names.set(name.digest, name);
  }

  /**
   * Packs the next values of the snapshot into bytes, using each value's current content. Stops as soon as the total
   * reaches `maxBytes`.
   */
  packNext(maxBytes: number): PackedValues {
    const cells: Address[] = [];
    let bytes = 0;
    while (bytes < maxBytes && !this.isPacked) {
      const cell = this.#packableWith(this.#hashes[this.#next++] as number);
      if (cell === NOWHERE) continue;
      cells.push(cell);
      bytes += packedBytesOf(this.#slabs, cell);
    }
    return pack(this.#slabs, cells, bytes);
  }

  /**
   * Returns the address of the only record with this key hash, if that record can be sent as raw bytes. Otherwise adds
   * the keys with this hash to `keys`, so that they are sent as ordinary records.
   */
  #packableWith(hash: number): Address {
    const index = this.#index;
    const first = index.firstWith(hash);
    if (first === NOWHERE) return NOWHERE;
    if (index.nextWith(hash, first) === NOWHERE && isPackable(this.#slabs, first)) return first;
    for (let cell = first; cell !== NOWHERE; cell = index.nextWith(hash, cell))
      this.keys.add(keyIn(this.#slabs, cell));
    return NOWHERE;
  }
}
