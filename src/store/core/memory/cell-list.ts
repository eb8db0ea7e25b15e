// A doubly linked list of records. The pointers are stored in the records' own blocks of off-heap memory (cells).

import { NEXT, PREVIOUS } from "./record-cell.js";
import type { Address, Slabs } from "./slabs.js";
import { NOWHERE } from "./slabs.js";

/** A linked list of one copy's records of one kind: values, delete tombstones or expiry tombstones. */
export class CellList {
  first = NOWHERE;
  last = NOWHERE;
  size = 0;
  /** The size of the records as counted towards `maxBytes`. `RecordTable` maintains it. */
  bytes = 0;
  /** The cells up to this one are marked. A cell loses its mark when it moves to the end. */
  lastMarked = NOWHERE;
  readonly #slabs: Slabs;

  constructor(slabs: Slabs) {
    this.#slabs = slabs;
  }

  push(cell: Address): void {
    this.#join(this.last, cell);
    this.#join(cell, NOWHERE);
    this.size += 1;
  }

  remove(cell: Address): void {
    const previous = this.#slabs.integer(cell, PREVIOUS);
    if (cell === this.lastMarked) this.lastMarked = previous;
    this.#join(previous, this.after(cell));
    this.size -= 1;
  }

  moveToEnd(cell: Address): void {
    if (cell === this.last && cell !== this.lastMarked) return;
    this.remove(cell);
    this.push(cell);
  }

  after(cell: Address): Address {
    return this.#slabs.integer(cell, NEXT);
  }

  cells(): Address[] {
    const cells: Address[] = [];
    for (let cell = this.first; cell !== NOWHERE; cell = this.after(cell)) cells.push(cell);
    return cells;
  }

  /** Yields the cells. The caller may free each one. */
  *walk(): Generator<Address> {
    for (let cell = this.first; cell !== NOWHERE;) {
      const current = cell;
      cell = this.after(cell);
      yield current;
    }
  }

  /** Updates the pointers of the adjacent list nodes after a record has been copied to the address `cell`. */
  onMoved(from: Address, cell: Address): void {
    if (from === this.lastMarked) this.lastMarked = cell;
    this.#join(this.#slabs.integer(cell, PREVIOUS), cell);
    this.#join(cell, this.after(cell));
  }

  #join(previous: Address, next: Address): void {
    if (previous === NOWHERE) this.first = next;
    else this.#slabs.setInteger(previous, NEXT, next);
    if (next === NOWHERE) this.last = previous;
    else this.#slabs.setInteger(next, PREVIOUS, previous);
  }
}
