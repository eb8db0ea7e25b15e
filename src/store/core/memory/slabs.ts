// The memory of one store's records, outside the JavaScript heap. A slab is a page of cells of one size.
//
// Invariant: a cell keeps its address until `compact`, which tells its owner. Compacted cells of one size have no gaps.

import type { Memory, MemoryPage } from "../../../base/core/memory.js";

/** Names a cell. */
export type Address = number;
export const NOWHERE: Address = 0;

const CELL_BITS = 12;
const CELL_MASK = 2 ** CELL_BITS - 1;
/** The first integer of each cell: its owner's id, or 0 if it is free. */
const OWNER = 0;
/** Free cells are kept for reuse up to this size, and this share of all. */
const KEPT_FREE = { bytes: 1_024 * 1_024, share: 1 / 64 };
/** One turn of a compaction moves this much. */
const MOVED = { cells: 2_048, bytes: 4 * 1_024 * 1_024 };

export type OnMoved = (from: Address, to: Address) => void;

interface Slab {
  readonly id: number;
  readonly page: MemoryPage;
  /** That of the page, whose getter is slow. */
  readonly buffer: ArrayBufferLike;
  readonly integers: Int32Array;
  readonly floats: Float64Array;
  readonly cellBytes: number;
  /** The index of its first cell among those of its size. */
  readonly firstIndex: number;
}

/** The cells of one size. */
interface SizeClass {
  readonly cellBytes: number;
  readonly cellsInSlab: number;
  readonly slabs: Slab[];
  /** Indexes. Those from `count` on have been compacted away. */
  readonly free: number[];
  count: number;
}

/** The cells of one store. */
export class Slabs {
  /** The size of all cells, and of the free ones among them. */
  bytes = 0;
  freeBytes = 0;
  readonly #memory: Memory;
  readonly #onGrown: (bytes: number) => void;
  readonly #slabs: (Slab | undefined)[] = [undefined];
  readonly #freeIds: number[] = [];
  readonly #classes = new Map<number, SizeClass>();
  readonly #owners = new Map<number, OnMoved>();
  #lastOwner = 0;

  constructor(memory: Memory, onGrown: (bytes: number) => void) {
    this.#memory = memory;
    this.#onGrown = onGrown;
  }

  get needsCompaction(): boolean {
    return this.freeBytes > KEPT_FREE.bytes + KEPT_FREE.share * this.bytes;
  }

  addOwner(onMoved: OnMoved): number {
    this.#lastOwner += 1;
    this.#owners.set(this.#lastOwner, onMoved);
    return this.#lastOwner;
  }

  removeOwner(owner: number): void {
    this.#owners.delete(owner);
  }

  /** The owner may use all of the cell but its first integer. */
  allocate(bytes: number, owner: number): Address {
    const sizeClass = this.#classOf(cellBytesFor(bytes));
    const free = takeFree(sizeClass);
    if (free !== undefined) this.freeBytes -= sizeClass.cellBytes;
    const address = addressOf(sizeClass, free ?? this.#grow(sizeClass));
    this.setInteger(address, OWNER, owner);
    return address;
  }

  /** Whether {@link allocate} would give a cell of this one's size. */
  suits(address: Address, bytes: number): boolean {
    return this.slabOf(address).cellBytes === cellBytesFor(bytes);
  }

  free(address: Address): void {
    const { cellBytes, firstIndex } = this.slabOf(address);
    this.setInteger(address, OWNER, 0);
    this.#classOf(cellBytes).free.push(firstIndex + (address & CELL_MASK));
    this.freeBytes += cellBytes;
  }

  /** Moves some of the last cells into gaps, and releases the slabs that this empties. */
  compact(): void {
    const leastBytes = this.bytes - MOVED.bytes;
    let cells = 0;
    for (const sizeClass of this.#classes.values())
      while (cells < MOVED.cells && this.bytes > leastBytes && this.#shrink(sizeClass)) cells += 1;
  }

  pageOf(address: Address): MemoryPage {
    return this.slabOf(address).page;
  }

  /** Where the cell begins in its page. */
  startOf(address: Address): number {
    return (address & CELL_MASK) * this.slabOf(address).cellBytes;
  }

  integer(address: Address, index: number): number {
    const { integers, cellBytes } = this.#slabs[address >>> CELL_BITS] as Slab;
    return integers[(address & CELL_MASK) * (cellBytes >> 2) + index] as number;
  }

  setInteger(address: Address, index: number, value: number): void {
    const { integers, cellBytes } = this.#slabs[address >>> CELL_BITS] as Slab;
    integers[(address & CELL_MASK) * (cellBytes >> 2) + index] = value;
  }

  float(address: Address, index: number): number {
    const { floats, cellBytes } = this.#slabs[address >>> CELL_BITS] as Slab;
    return floats[(address & CELL_MASK) * (cellBytes >> 3) + index] as number;
  }

  setFloat(address: Address, index: number, value: number): void {
    const { floats, cellBytes } = this.#slabs[address >>> CELL_BITS] as Slab;
    floats[(address & CELL_MASK) * (cellBytes >> 3) + index] = value;
  }

  slabOf(address: Address): Slab {
    return this.#slabs[address >>> CELL_BITS] as Slab;
  }

  #classOf(cellBytes: number): SizeClass {
    const known = this.#classes.get(cellBytes);
    if (known !== undefined) return known;
    const cellsInSlab = Math.min(CELL_MASK, Math.ceil(this.#memory.pageBytes / cellBytes));
    const sizeClass = { cellBytes, cellsInSlab, slabs: [], free: [], count: 0 };
    this.#classes.set(cellBytes, sizeClass);
    return sizeClass;
  }

  /** Adds a cell, and returns its index. */
  #grow(sizeClass: SizeClass): number {
    const { cellBytes, cellsInSlab, slabs, count } = sizeClass;
    if (count === slabs.length * cellsInSlab) {
      const page = this.#memory.allocate(cellsInSlab * cellBytes);
      const { buffer, length } = page.bytes;
      const slab = {
        id: this.#freeIds.pop() ?? this.#slabs.length,
        page,
        buffer,
        integers: new Int32Array(buffer, 0, length >> 2),
        floats: new Float64Array(buffer, 0, length >> 3),
        cellBytes,
        firstIndex: count,
      };
      this.#slabs[slab.id] = slab;
      slabs.push(slab);
    }
    sizeClass.count += 1;
    this.bytes += cellBytes;
    this.#onGrown(cellBytes);
    return count;
  }

  /** Removes the last cell. Returns false if no cell is free. */
  #shrink(sizeClass: SizeClass): boolean {
    const { cellBytes, slabs, count } = sizeClass;
    if (count === 0) {
      this.#classes.delete(cellBytes);
      return false;
    }
    const last = addressOf(sizeClass, count - 1);
    const { id, page, firstIndex } = this.slabOf(last);
    const onMoved = this.#owners.get(this.integer(last, OWNER));
    if (onMoved !== undefined) {
      const free = takeFree(sizeClass);
      if (free === undefined) return false;
      const [gap, start] = [addressOf(sizeClass, free), this.startOf(last)];
      this.pageOf(gap).bytes.set(page.bytes.subarray(start, start + cellBytes), this.startOf(gap));
      onMoved(last, gap);
    }
    sizeClass.count -= 1;
    this.bytes -= cellBytes;
    this.freeBytes -= cellBytes;
    if (sizeClass.count > firstIndex) return true;
    slabs.pop();
    page.release();
    this.#slabs[id] = undefined;
    this.#freeIds.push(id);
    return true;
  }
}

/** Eight sizes lie between two powers of two, so a cell wastes an eighth at most. */
function cellBytesFor(bytes: number): number {
  const step = Math.max(8, 1 << (28 - Math.clz32(bytes)));
  return (bytes + step - 1) & -step;
}

function addressOf({ slabs, cellsInSlab }: SizeClass, index: number): Address {
  const { id, firstIndex } = slabs[Math.floor(index / cellsInSlab)] as Slab;
  return (id << CELL_BITS) | (index - firstIndex);
}

function takeFree({ free, count }: SizeClass): number | undefined {
  let index = free.pop();
  while (index !== undefined && index >= count) index = free.pop();
  return index;
}
