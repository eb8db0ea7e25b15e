// The records of dead members, in the order of eviction. Each tombstone beyond the limit then costs one search,
// not a scan of all.

import type { MemberRecord } from "./member-record.js";

/** Tombstones, one for each address. */
export class Tombstones {
  /** In the order in which they came. */
  readonly #records = new Map<string, MemberRecord>();
  /** The same in the order in which they expire. */
  readonly #byExpiry: MemberRecord[] = [];

  get size(): number {
    return this.#records.size;
  }

  /** Whose they are, in the order in which they came. */
  get addresses(): Iterable<string> {
    return this.#records.keys();
  }

  /** The one that is forgotten first. */
  get first(): MemberRecord | undefined {
    return this.#byExpiry[0];
  }

  /** Whether no other is forgotten before that one. */
  isBeforeAll(record: MemberRecord): boolean {
    const { first } = this;
    return first === undefined || compareExpiry(record, first) <= 0;
  }

  /** Holds a record in place of what was held of its address. */
  set(record: MemberRecord): void {
    this.#takeOut(record.address);
    this.#records.set(record.address, record);
    this.#byExpiry.splice(this.#placeOf(record), 0, record);
  }

  delete(address: string): void {
    this.#takeOut(address);
    this.#records.delete(address);
  }

  #takeOut(address: string): void {
    const held = this.#records.get(address);
    if (held !== undefined) this.#byExpiry.splice(this.#placeOf(held), 1);
  }

  /** How many are forgotten before it. */
  #placeOf(record: MemberRecord): number {
    let from = 0;
    let to = this.#byExpiry.length;
    while (from < to) {
      const middle = (from + to) >>> 1;
      const other = this.#byExpiry[middle];
      if (other !== undefined && compareExpiry(other, record) < 0) from = middle + 1;
      else to = middle;
    }
    return from;
  }
}

/** Which of two tombstones is forgotten first: the same at all peers. */
function compareExpiry(a: MemberRecord, b: MemberRecord): number {
  if (a.expiresAt !== b.expiresAt) return a.expiresAt - b.expiresAt;
  if (a.address === b.address) return 0;
  return a.address < b.address ? -1 : 1;
}
