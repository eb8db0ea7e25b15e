// Flow control for bulk transfers between two members. Many pieces may be in flight at once, up to a window measured in
// bytes.

import { LinkedQueue } from "../../base/core/collections/linked-queue.js";

/**
 * A callback that sends or requests one chunk of a bulk transfer, and returns how many bytes of the flow-control window
 * the chunk occupies.
 */
type Piece<Input> = (input: Input) => number;

/**
 * A flow-control window for bulk transfers with one member. It queues chunks while too many bytes are in flight. Chunks
 * of transfers that have already started go first, so that few transfers are incomplete at any time.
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
   * Reserves `bytes` of the flow-control window for a chunk, so that the chunk can be sent without queueing. Returns
   * false if the chunk must be queued.
   */
  tryTake(bytes: number): boolean {
    if (this.hasWaiting || this.#bytes >= this.#maxBytes) return false;
    this.#bytes += bytes;
    return true;
  }

  /** Queues the first chunk of a transfer. An urgent transfer starts before other new transfers. */
  begin(piece: Piece<Input>, isUrgent = false): void {
    (isUrgent ? this.#urgent : this.#first).push(piece);
  }

  /** Queues the next chunk of a transfer that has already started. */
  proceed(piece: Piece<Input>): void {
    this.#further.push(piece);
  }

  /** Frees `bytes` of the flow-control window, or the whole window if no size is given. */
  release(bytes = this.#bytes): void {
    this.#bytes -= bytes;
  }

  /**
   * Starts queued chunks until the flow-control window is full. Each chunk's callback receives `input`, such as the
   * current time.
   */
  startWaiting(input: Input): void {
    while (this.hasWaiting && this.#bytes < this.#maxBytes) this.startNext(input);
  }

  /** Starts the next queued chunk, even if the flow-control window is full. */
  startNext(input: Input): void {
    const bytes =
      (this.#further.shift() ?? this.#urgent.shift() ?? this.#first.shift())?.(input) ?? 0;
    this.#bytes += bytes;
  }
}

/**
 * Returns one page of `all`, starting at `offset`. The page ends with the first item that brings its total size to
 * `maxBytes` or more.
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
