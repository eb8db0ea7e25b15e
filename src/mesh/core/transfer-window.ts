// Flow control for bulk transfers between two members. Many pieces may be in flight at once, up to a window measured in
// bytes.

import { LinkedQueue } from "../../base/core/collections/linked-queue.js";

/** Sends or requests one piece, and returns how many bytes of the window it occupies. */
type Piece<Input> = (input: Input) => number;

/**
 * Queues the pieces for one member. Transfers that have already started go first, so that few transfers are incomplete
 * at any time.
 */
export class TransferWindow<Input = void> {
  readonly #maxBytes: number;
  readonly #first = new LinkedQueue<Piece<Input>>();
  readonly #urgent = new LinkedQueue<Piece<Input>>();
  readonly #further = new LinkedQueue<Piece<Input>>();
  #bytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  get waiting(): number {
    return this.#first.size + this.#urgent.size + this.#further.size;
  }

  get hasWaiting(): boolean {
    return this.waiting > 0;
  }

  /**
   * Reserves window space for a piece, so that it can be sent without queueing. Returns false if the piece must be
   * queued.
   */
  tryTake(bytes: number): boolean {
    if (this.hasWaiting || this.#bytes >= this.#maxBytes) return false;
    this.#bytes += bytes;
    return true;
  }

  /** Queues the first piece of a transfer. An urgent transfer starts before other new transfers. */
  begin(piece: Piece<Input>, isUrgent = false): void {
    (isUrgent ? this.#urgent : this.#first).push(piece);
  }

  /** Queues a further piece of a transfer that has already started. */
  proceed(piece: Piece<Input>): void {
    this.#further.push(piece);
  }

  /** Frees a part of the window, or all of it. */
  release(bytes = this.#bytes): void {
    this.#bytes -= bytes;
  }

  /** Starts pieces until the window is full. Each is given `input`, such as the time. */
  startWaiting(input: Input): void {
    while (this.hasWaiting && this.#bytes < this.#maxBytes) this.startNext(input);
  }

  /** Starts one piece, even if the window is full. */
  startNext(input: Input): void {
    const bytes =
      (this.#further.shift() ?? this.#urgent.shift() ?? this.#first.shift())?.(input) ?? 0;
    this.#bytes += bytes;
  }
}

/**
 * Returns one page: the items from `offset` up to and including the item that brings their total size to `maxBytes`.
 */
export function pageAt<Item>(
  all: readonly Item[],
  offset: number,
  maxBytes: number,
  sizeOf: (item: Item) => number,
): Item[] {
  let end = offset;
  for (let bytes = 0, item = all[end]; item && bytes < maxBytes; item = all[++end]) {
    bytes += sizeOf(item);
  }
  return all.slice(offset, end);
}
