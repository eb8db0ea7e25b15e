// What replication needs to know about a kind of entry. The digest, rumors and exchanges work for any kind.

import type { SketchItem } from "./sketch.js";

/** An entry's contribution to a digest. */
export interface EntryHash {
  /** Four 32-bit numbers. Not a typed array, which would take three times the memory. */
  readonly lanes: readonly number[];
  readonly item: SketchItem;
  /** The size charged for the application's data in the entry. */
  readonly payloadBytes: number;
}

/** One kind of entry. Entries are immutable. */
export interface EntryKind<Entry> {
  /** A table holds one entry for each key. */
  keyOf(entry: Entry): string;
  /** Merges two entries of one key. Total, commutative, associative and idempotent. */
  merge(a: Entry, b: Entry): Entry;
  /** Covers all that peers have to agree on. */
  hashOf(entry: Entry): EntryHash;
  /** An upper bound on the entry's size on the wire. */
  mostBytesOf(entry: Entry): number;
}
