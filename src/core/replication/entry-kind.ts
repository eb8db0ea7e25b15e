// What replication has to know of a kind of entry. The digest, rumors and exchanges work for any kind.

import type { SketchItem } from "./sketch.js";

/** What an entry is summed as. */
export interface EntryHash {
  /** Four 32-bit numbers. No typed array: one of these takes three times the memory. */
  readonly lanes: readonly number[];
  readonly item: SketchItem;
  /** What the data of applications in it counts for. */
  readonly payloadBytes: number;
}

/** One kind of entry. Entries are immutable. */
export interface EntryKind<Entry> {
  /** A table holds one entry for each key. */
  keyOf(entry: Entry): string;
  /** What is held of two entries of one key. Total, commutative, associative and idempotent. */
  merge(a: Entry, b: Entry): Entry;
  /** Covers all that peers have to agree on. */
  hashOf(entry: Entry): EntryHash;
  /** No fewer bytes than the entry takes on the wire. */
  mostBytesOf(entry: Entry): number;
}
