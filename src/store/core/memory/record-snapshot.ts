// A snapshot of a shard's records, taken when the shard's transfer to another member (a resync) begins. The records are
// grouped by the form in which they are sent. They are identified by hash and not by memory address, because compaction
// moves records. Keys are not stored where avoidable, because creating the strings would cost more than the rest of the
// transfer.
//
// Invariant: each record in the snapshot is either sent as a hash (`names`), packed as raw bytes, listed in `keys`, or
// has since been removed.

import type { PackedValues, RecordName } from "../model/store-frames.js";
import type { KeyIndex } from "./key-index.js";
import { isPackable, pack, packedBytesOf } from "./packed-values.js";
import { BUCKET_HASH, keyIn, nameIn } from "./record-cell.js";
import type { Address, Slabs } from "./slabs.js";
import { NOWHERE } from "./slabs.js";

/** The records to be sent in one transfer of a shard's copy to another member (a resync). */
export class RecordSnapshot {
  /**
   * The records that the receiver should already have, keyed by each record's checksum. For these records only a hash
   * and the expiry time are sent.
   */
  readonly names = new Map<number, RecordName>();
  /**
   * The keys of the records that must be sent as ordinary records, because they cannot be packed as raw bytes. Packing
   * adds to this set, so it is complete only after packing has finished.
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
   * Returns the memory address of the record with this key hash, if there is exactly one and it can be sent as raw
   * bytes. Otherwise returns `NOWHERE`, and adds all keys with this hash to `keys`, so that their records are sent in
   * the ordinary format.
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
