// The records that a resync sends to another member, grouped by the form in which they are sent. A transfer without
// hashes scans the table page by page, because one pass over a million records would stall the holder. It packs the
// values as raw bytes, because creating their strings would cost more than the rest of the transfer.
//
// Invariant: each record that existed at the start is either sent as a hash (`names`), packed as raw bytes, listed in
// `keys`, or has since been removed.

import type { PackedValues, RecordName } from "../model/store-frames.js";
import type { KeyIndex } from "./key-index.js";
import { isPackable, pack, packedBytesOf } from "./packed-values.js";
import { keyIn, nameIn } from "./record-cell.js";
import type { Address, Slabs } from "./slabs.js";

/** The records to be sent in one transfer of a shard's copy to another member (a resync). */
export class RecordSnapshot {
  /**
   * The records that the receiver should already have, keyed by each record's checksum. For these records only a hash
   * and the expiry time are sent.
   */
  readonly names = new Map<number, RecordName>();
  /**
   * The keys of the records that must be sent as ordinary records. Packing adds those that cannot be packed, so the set
   * is complete only after packing has finished.
   */
  readonly keys = new Set<string>();
  readonly #slabs: Slabs;
  readonly #index: KeyIndex;
  /** The next bucket to pack, or undefined if no scan is running. */
  #cursor: number | undefined;

  constructor(slabs: Slabs, index: KeyIndex) {
    this.#slabs = slabs;
    this.#index = index;
  }

  get cursor(): number | undefined {
    return this.#cursor;
  }

  get isPacked(): boolean {
    return this.#cursor === undefined;
  }

  add(cell: Address): void {
    this.keys.add(keyIn(this.#slabs, cell));
  }

  addName(cell: Address): void {
    const name = nameIn(this.#slabs, cell);
    if (this.names.has(name.digest)) this.add(cell);
    else this.names.set(name.digest, name);
  }

  beginScan(): void {
    this.scanFrom(0);
  }

  scanFrom(cursor: number): void {
    this.#cursor = cursor;
  }

  /** Packs the current content of the next values into bytes. Stops as soon as the total reaches `maxBytes`. */
  packNext(maxBytes: number): PackedValues {
    const slabs = this.#slabs;
    const cells: Address[] = [];
    let bytes = 0;
    const visit = (cell: Address): void => {
      if (bytes >= maxBytes || !isPackable(slabs, cell)) return this.add(cell);
      cells.push(cell);
      bytes += packedBytesOf(slabs, cell);
    };
    while (bytes < maxBytes && this.#cursor !== undefined)
      this.#cursor = this.#index.visitBucket(this.#cursor, visit) || undefined;
    return pack(slabs, cells, bytes);
  }
}
