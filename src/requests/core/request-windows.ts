// Flow control at the asker. Each member has a window of unanswered requests; the rest of a burst waits here in
// order, so that the member never has to refuse it.

import type { Limits } from "../../base/core/limits.js";
import { LinkedQueue, type QueueNode } from "../../base/core/linked-queue.js";

/** What the windows need from the asker. */
export interface WindowsContext<Item> {
  readonly limits: Pick<Limits, "maxUnsentBytesOfAll">;
  /** How many unanswered requests the member accepts. */
  sizeOf(address: string): number;
  /** The item has entered its window, and may be sent. */
  onAdmitted(item: Item, now: number): void;
  /** The member has its first item. */
  onBusy(address: string, now: number): void;
  /** The member has no item any more. */
  onIdle(address: string): void;
}

/** An item's place in the queue or in the window of one member. */
export interface Slot<Item> {
  readonly item: Item;
  readonly window: Window<Item>;
  readonly bytes: number;
  /** Undefined once the item is admitted. */
  node: QueueNode<Slot<Item>> | undefined;
}

interface Window<Item> {
  readonly address: string;
  readonly queue: LinkedQueue<Slot<Item>>;
  admitted: number;
  admittedBytes: number;
}

/** The windows share this part of `maxUnsentBytesOfAll`, so that our own requests never get a link closed. */
const UNSENT_BYTES_SHARE = 1 / 4;

/** The windows of all members that have requests under way. */
export class RequestWindows<Item> {
  readonly #context: WindowsContext<Item>;
  readonly #windows = new Map<string, Window<Item>>();
  /** Windows that may have room for a queued item. */
  #changed: Window<Item>[] = [];
  #isAdmitting = false;

  constructor(context: WindowsContext<Item>) {
    this.#context = context;
  }

  /** The number of queued and admitted items of a member. */
  loadOf(address: string): number {
    const window = this.#windows.get(address);
    return window === undefined ? 0 : window.admitted + window.queue.size;
  }

  /** Queues an item until the next {@link admit} that finds room for it. */
  add(address: string, item: Item, bytes: number, now: number): Slot<Item> {
    let window = this.#windows.get(address);
    if (window === undefined) {
      window = { address, queue: new LinkedQueue(), admitted: 0, admittedBytes: 0 };
      this.#windows.set(address, window);
      this.#context.onBusy(address, now);
    }
    const slot: Slot<Item> = { item, window, bytes, node: undefined };
    slot.node = window.queue.push(slot);
    this.#changed.push(window);
    return slot;
  }

  release({ window, bytes, node }: Slot<Item>): void {
    if (node === undefined) {
      window.admitted -= 1;
      window.admittedBytes -= bytes;
    } else window.queue.remove(node);
    if (window.queue.size > 0) this.#changed.push(window);
    else if (window.admitted === 0) {
      this.#windows.delete(window.address);
      this.#context.onIdle(window.address);
    }
  }

  /** The size of the member's window may have grown. */
  onResized(address: string): void {
    const window = this.#windows.get(address);
    if (window !== undefined) this.#changed.push(window);
  }

  /** Admits queued items while there is room. `onAdmitted` may release slots and call this again. */
  admit(now: number): void {
    if (this.#isAdmitting || this.#changed.length === 0) return;
    this.#isAdmitting = true;
    try {
      for (const window of this.#changed) this.#fill(window, now);
    } finally {
      this.#changed = [];
      this.#isAdmitting = false;
    }
  }

  #fill(window: Window<Item>, now: number): void {
    for (let slot = window.queue.first; slot?.node !== undefined; slot = window.queue.first) {
      if (window.admitted > 0 && !this.#hasRoom(window, slot.bytes)) return;
      window.queue.remove(slot.node);
      slot.node = undefined;
      window.admitted += 1;
      window.admittedBytes += slot.bytes;
      this.#context.onAdmitted(slot.item, now);
    }
  }

  #hasRoom({ address, admitted, admittedBytes }: Window<Item>, bytes: number): boolean {
    const sharedBytes = this.#context.limits.maxUnsentBytesOfAll * UNSENT_BYTES_SHARE;
    if (admittedBytes + bytes > sharedBytes / this.#windows.size) return false;
    return admitted < this.#context.sizeOf(address);
  }
}
