// A list of live members that is shared by the member tables of many simulated peers. Each table stores only its
// differences from the list, so that a large simulated cluster fits into memory.

import type { MemberRecord } from "./member-record.js";
import { type NeighbourSearch, RING_COUNT } from "./rings.js";
import { TableDigest } from "./table-digest.js";
import { newEntry, type TableEntry } from "./table-entry.js";

/** An immutable list of live members. */
export class SharedMembers {
  /** The entries are shared, so a table must copy an entry before changing it. */
  readonly entries: ReadonlyMap<string, TableEntry>;
  readonly sum = new TableDigest();
  /** For each hash ring of the overlay, the members sorted by their position on that ring. */
  readonly #rings: readonly (readonly TableEntry[])[];

  constructor(records: readonly MemberRecord[]) {
    this.entries = new Map(records.map((record) => [record.address, newEntry(record)]));
    for (const record of records) this.sum.add(record);
    const entries = [...this.entries.values()];
    this.#rings = Array.from({ length: RING_COUNT }, (_, ring) =>
      entries.toSorted((a, b) => positionOn(ring, a) - positionOn(ring, b)),
    );
  }

  /**
   * Finds the possible neighbours of the member `around`. On each hash ring, it passes the nearest eligible member in
   * each direction to `search`.
   */
  offerNearest(
    search: NeighbourSearch,
    around: TableEntry,
    isEligible: (entry: TableEntry) => boolean,
  ): void {
    for (const [ring, members] of this.#rings.entries()) {
      const start = firstAtOrAfter(members, ring, positionOn(ring, around));
      for (const step of [1, -1]) {
        let found: number | undefined;
        for (const member of walk(members, start, step)) {
          const position = positionOn(ring, member);
          if (found !== undefined && position !== found) break;
          if (member.address === around.address || !isEligible(member)) continue;
          // If several members share the nearest position on the ring, pass them all to `search`, which breaks the tie.
          search.offerOn(ring, member);
          found = position;
        }
      }
    }
  }
}

/** Yields all members of a ring from index `start`, forwards if `step` is 1 and otherwise backwards. */
function* walk(members: readonly TableEntry[], start: number, step: number): Generator<TableEntry> {
  for (let walked = 0; walked < members.length; walked += 1) {
    const offset = step === 1 ? walked : -1 - walked;
    const member = members[(start + offset + 2 * members.length) % members.length];
    if (member !== undefined) yield member;
  }
}

function positionOn(ring: number, entry: TableEntry): number {
  return entry.positions[ring] ?? 0;
}

function firstAtOrAfter(members: readonly TableEntry[], ring: number, position: number): number {
  let [low, high] = [0, members.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    const member = members[middle];
    if (member !== undefined && positionOn(ring, member) < position) low = middle + 1;
    else high = middle;
  }
  return low;
}
