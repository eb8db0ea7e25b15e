// Stores the records of dead members sorted by eviction order, so that evicting a tombstone costs one binary search
// instead of a full scan.

import type { MemberRecord } from "./member-record.js";

/** Tombstones, one for each address. */
export class Tombstones {
  /** The tombstones by address, in insertion order. */
  readonly #records = new Map<string, MemberRecord>();
  /** All tombstones, sorted by expiry. */
  readonly #byExpiry: MemberRecord[] = [];

  get size(): number {
    return this.#records.size;
  }

  /** The tombstones' addresses, in insertion order. */
  get addresses(): Iterable<string> {
    return this.#records.keys();
  }

  /** The next tombstone to evict. */
  get first(): MemberRecord | undefined {
    return this.#byExpiry[0];
  }

  /** Whether `record`, if it were added, would be the first tombstone to be evicted. */
  isBeforeAll(record: MemberRecord): boolean {
    const { first } = this;
    return first === undefined || compareExpiry(record, first) <= 0;
  }

  /** The tombstones that have expired by the time `minutes`, given in minutes since 2024. */
  expiredBy(minutes: number): MemberRecord[] {
    const end = this.#byExpiry.findIndex(({ expiresAt }) => expiresAt > minutes);
    return this.#byExpiry.slice(0, end < 0 ? undefined : end);
  }

  /** Adds a record, replacing any other for its address. */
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

  /** The record's index in the eviction order. */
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

/** The eviction order, which is the same on all peers. */
function compareExpiry(a: MemberRecord, b: MemberRecord): number {
  if (a.expiresAt !== b.expiresAt) return a.expiresAt - b.expiresAt;
  if (a.address === b.address) return 0;
  return a.address < b.address ? -1 : 1;
}
