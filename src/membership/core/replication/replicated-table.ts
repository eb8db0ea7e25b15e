// A table that exchanges can compare with another peer's. Each kind adds its storage, limits and expiry.

import type { Fingerprint } from "../../../base/core/fingerprint.js";
import type { EntryKind } from "./entry-kind.js";
import { type CodedSymbol, Sketch } from "./sketch.js";
import { KEPT_SYMBOLS, TableDigest } from "./table-digest.js";

/** The entries of one kind. It has its own fingerprint, so a busy kind costs the exchanges of others nothing. */
export abstract class ReplicatedTable<Entry> {
  readonly kind: EntryKind<Entry>;
  /** Subclasses must update this for each entry that they add or remove. */
  protected readonly digest: TableDigest<Entry>;

  constructor(kind: EntryKind<Entry>) {
    this.kind = kind;
    this.digest = new TableDigest(kind);
  }

  get fingerprint(): Fingerprint {
    return this.digest.fingerprint;
  }

  get payloadBytes(): number {
    return this.digest.payloadBytes;
  }

  /** All entries, tombstones included. */
  abstract records(): Entry[];

  /** The first `length` coded symbols of all entries. */
  symbols(length: number): readonly CodedSymbol[] {
    if (length <= KEPT_SYMBOLS) return this.digest.sketch.symbols.slice(0, length);
    const sketch = new Sketch(length);
    for (const entry of this.records()) sketch.add(this.kind.hashOf(entry).item);
    return sketch.symbols;
  }
}
