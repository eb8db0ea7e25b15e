// Flow control at the asker. Each member has a window that limits the unanswered requests to it. The rest of a burst is
// queued here in order, so that the member does not have to refuse it.

import { LinkedQueue, type QueueNode } from "../../base/core/collections/linked-queue.js";
import type { Limits } from "../../base/core/limits.js";

export interface WindowsContext<Item> {
  readonly limits: Pick<Limits, "maxUnsentBytesOfAll">;
  /** How many unanswered requests the member accepts. */
  sizeOf(address: string): number;
  /** The item has entered its window, and may be sent. */
  onAdmitted(item: Item, now: number): void;
  /** Called when a member that had no items gets its first. */
  onBusy(address: string, now: number): void;
  /** Called when a member's last item has been released. */
  onIdle(address: string): void;
}

/** An item's place in the queue or in the window of one member. */
export interface Slot<Item> {
  readonly item: Item;
  readonly window: Window<Item>;
  readonly bytes: number;
  /** The item's node in the queue. Undefined after the item has been admitted to the window. */
  node: QueueNode<Slot<Item>> | undefined;
}

interface Window<Item> {
  readonly address: string;
  readonly queue: LinkedQueue<Slot<Item>>;
  admitted: number;
  admittedBytes: number;
}

/**
 * All windows together may use this fraction of `maxUnsentBytesOfAll`, so that our own requests never cause a link to
 * be closed for overflow.
 */
const UNSENT_BYTES_SHARE = 1 / 4;

/** The flow-control windows of all members that have pending requests. */
export class RequestWindows<Item> {
  readonly #context: WindowsContext<Item>;
  readonly #windows = new Map<string, Window<Item>>();
  /** Windows that may have capacity for a queued item. */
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

  /** Queues an item. A later call of {@link admit} moves it into the window when there is capacity. */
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

  /** Call this when the member's window size may have grown. */
  onResized(address: string): void {
    const window = this.#windows.get(address);
    if (window !== undefined) this.#changed.push(window);
  }

  /** Admits queued items while their windows have capacity. `onAdmitted` may release slots and re-enter this method. */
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
