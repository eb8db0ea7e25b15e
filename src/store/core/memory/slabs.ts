// A slab allocator for one store's records, outside the JavaScript heap. A slab is a page of equally sized cells.
//
// Invariant: a cell's address changes only in `compact`, which notifies the cell's owner. After a full compaction, the
// cells of each size have no gaps.

import type { Memory, MemoryPage } from "../../../base/core/memory.js";

/** The address of a slab allocator's block (a cell): its slab's id, and its index within that slab. */
export type Address = number;
export const NOWHERE: Address = 0;

const CELL_BITS = 12;
const CELL_MASK = 2 ** CELL_BITS - 1;
/**
 * The index, within each block (cell), of the 32-bit integer that stores the id of the block's owner. The id is 0 if
 * the block is free.
 */
const OWNER = 0;
/**
 * The threshold for compaction. It starts when the free cells total more than `bytes` plus the fraction `share` of all
 * cell memory. Below the threshold, free cells are kept for reuse.
 */
const KEPT_FREE = { bytes: 1_024 * 1_024, share: 1 / 64 };
/** The maximum number of blocks (cells) and bytes that one call of `compact` moves. */
const MOVED = { cells: 2_048, bytes: 4 * 1_024 * 1_024 };
/** One step frees this many cells of a discarded table. Millions at once would stall the member for seconds. */
const FREED_CELLS = 20_000;

export type OnMoved = (from: Address, to: Address) => void;

interface Slab {
  readonly id: number;
  readonly page: MemoryPage;
  /** The page's buffer, cached because its getter is slow. */
  readonly buffer: ArrayBufferLike;
  readonly integers: Int32Array;
  readonly floats: Float64Array;
  readonly cellBytes: number;
  /** The index of the slab's first cell within its size class. */
  readonly firstIndex: number;
}

/** A size class of the slab allocator: all blocks (cells) of one size. */
interface SizeClass {
  readonly cellBytes: number;
  readonly cellsInSlab: number;
  readonly slabs: Slab[];
  /** The indexes of free cells. Indexes at or above `count` are stale, because those cells have been compacted away. */
  readonly free: number[];
  count: number;
}

/** A slab allocator for the off-heap blocks (cells) that contain one store's records. */
export class Slabs {
  /** The total size of all cells, including free cells. `freeBytes` is the size of the free cells. */
  bytes = 0;
  freeBytes = 0;
  readonly #memory: Memory;
  readonly #onGrown: (bytes: number) => void;
  readonly #slabs: (Slab | undefined)[] = [undefined];
  readonly #freeIds: number[] = [];
  readonly #classes = new Map<number, SizeClass>();
  readonly #owners = new Map<number, OnMoved>();
  #lastOwner = 0;
  /** The cells that are yet to be freed. No cell moves meanwhile. */
  readonly #unwanted: Iterator<Address>[] = [];

  constructor(memory: Memory, onGrown: (bytes: number) => void) {
    this.#memory = memory;
    this.#onGrown = onGrown;
  }

  get needsCompaction(): boolean {
    return (
      this.#unwanted.length > 0 || this.freeBytes > KEPT_FREE.bytes + KEPT_FREE.share * this.bytes
    );
  }

  addOwner(onMoved: OnMoved): number {
    this.#lastOwner += 1;
    this.#owners.set(this.#lastOwner, onMoved);
    return this.#lastOwner;
  }

  removeOwner(owner: number): void {
    this.#owners.delete(owner);
  }

  /** Allocates a cell of at least `bytes`. The owner may use all of it except the first integer. */
  allocate(bytes: number, owner: number): Address {
    const sizeClass = this.#classOf(cellBytesFor(bytes));
    const free = takeFree(sizeClass);
    if (free !== undefined) this.freeBytes -= sizeClass.cellBytes;
    const address = addressOf(sizeClass, free ?? this.#grow(sizeClass));
    this.setInteger(address, OWNER, owner);
    return address;
  }

  /**
   * Whether the existing cell at `address` has the size that {@link allocate} would choose for `bytes`. If so, the cell
   * can be reused.
   */
  suits(address: Address, bytes: number): boolean {
    return this.slabOf(address).cellBytes === cellBytesFor(bytes);
  }

  free(address: Address): void {
    const { cellBytes, firstIndex } = this.slabOf(address);
    this.setInteger(address, OWNER, 0);
    this.#classOf(cellBytes).free.push(firstIndex + (address & CELL_MASK));
    this.freeBytes += cellBytes;
  }

  /** Frees some of the cells now, and the others in later steps of the compaction. */
  freeAll(cells: Iterator<Address>): void {
    this.#unwanted.push(cells);
    this.#freeUnwanted();
  }

  /**
   * Defragments a limited amount of memory. It moves the last used cells of each size class into free cells, and
   * releases the slabs that become empty.
   */
  compact(): void {
    if (this.#unwanted.length > 0) return this.#freeUnwanted();
    const leastBytes = this.bytes - MOVED.bytes;
    let cells = 0;
    for (const sizeClass of this.#classes.values())
      while (cells < MOVED.cells && this.bytes > leastBytes && this.#shrink(sizeClass)) cells += 1;
  }

  pageOf(address: Address): MemoryPage {
    return this.slabOf(address).page;
  }

  /** The byte offset of the cell in its page. */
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

  #freeUnwanted(): void {
    const cells = this.#unwanted.at(-1) as Iterator<Address>;
    for (let left = FREED_CELLS; left > 0; left -= 1) {
      const { done, value } = cells.next();
      if (done) return void this.#unwanted.pop();
      this.free(value);
    }
  }

  #classOf(cellBytes: number): SizeClass {
    const known = this.#classes.get(cellBytes);
    if (known !== undefined) return known;
    const cellsInSlab = Math.min(CELL_MASK, Math.ceil(this.#memory.pageBytes / cellBytes));
    const sizeClass = { cellBytes, cellsInSlab, slabs: [], free: [], count: 0 };
    this.#classes.set(cellBytes, sizeClass);
    return sizeClass;
  }

  /** Adds a block (cell) to the size class, allocating a new slab if necessary, and returns the block's index. */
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

  /**
   * Removes the last cell of a size class, first moving its content into a gap if it is in use. Returns false if there
   * is no free cell.
   */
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

/**
 * Rounds a size up to its size class. There are eight classes between two powers of two, so a cell wastes at most an
 * eighth.
 */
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
