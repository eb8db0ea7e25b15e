// Paces bulk transfers between two members: many pieces travel at once, within a window in bytes.

import { LinkedQueue } from "../../base/core/linked-queue.js";

/** Sends one piece, or asks for one, and returns the bytes that it takes of the window. */
type Piece<Input> = (input: Input) => number;

/** The pieces that wait for one member. Transfers under way go first, so that few are incomplete at once. */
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

  /** Takes room for a piece that need not queue. Returns false if it must. */
  tryTake(bytes: number): boolean {
    if (this.hasWaiting || this.#bytes >= this.#maxBytes) return false;
    this.#bytes += bytes;
    return true;
  }

  /** Queues the first piece of a transfer. An urgent one begins before the others. */
  begin(piece: Piece<Input>, isUrgent = false): void {
    (isUrgent ? this.#urgent : this.#first).push(piece);
  }

  /** Queues a piece of a transfer under way. */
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

/** The items from `offset` on, up to the one that reaches `maxBytes`. */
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
