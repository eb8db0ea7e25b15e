// The records that a table had when a resync began, sorted by how they travel. It keeps no addresses, because cells
// move, and few keys, because strings cost more than the rest of a transfer.
//
// Invariant: each of those records is named, is packed, has its key in `keys`, or has been removed since.

import type { PackedValues, RecordName } from "../model/store-frames.js";
import type { KeyIndex } from "./key-index.js";
import { isPackable, pack, packedBytesOf } from "./packed-values.js";
import { BUCKET_HASH, keyIn, nameIn } from "./record-cell.js";
import type { Address, Slabs } from "./slabs.js";
import { NOWHERE } from "./slabs.js";

/** What one resync has to send. */
export class RecordSnapshot {
  /** By digest: the records that the receiver should have. */
  readonly names = new Map<number, RecordName>();
  /** The keys of the records that cannot be packed. It is complete once all others are packed. */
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

  /** The next values as they are now, up to the one that reaches `maxBytes`. */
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

  /** Keys that share a hash travel as records. */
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
