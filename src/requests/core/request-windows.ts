// Flow control on the sending side of requests. For each member, a window limits the number of unanswered requests.
// Further requests are queued at the sender in order, so that the member does not have to refuse them.

import { LinkedQueue, type QueueNode } from "../../base/core/collections/linked-queue.js";
import type { Limits } from "../../base/core/limits.js";

export interface WindowsContext<Item> {
  readonly limits: Pick<Limits, "maxRequestsPerMember" | "maxUnsentBytesOfAll">;
  /** Called when a queued request (`item`) has been admitted to its member's flow-control window, and may be sent. */
  onAdmitted(item: Item, now: number): void;
  /** Called when a request is added for a member that had no queued or unanswered requests. */
  onBusy(address: string, now: number): void;
  /** Called when the last queued or unanswered request to a member has been released. */
  onIdle(address: string): void;
}

/**
 * The place of one request (`item`) in the flow control for one member. The request is either queued, or admitted to
 * the window of requests that may be in flight.
 */
export interface Slot<Item> {
  readonly item: Item;
  readonly window: Window<Item>;
  readonly bytes: number;
  /**
   * The request's node in its member's queue. Undefined after the request has been admitted to the flow-control window.
   */
  node: QueueNode<Slot<Item>> | undefined;
}

interface Window<Item> {
  readonly address: string;
  readonly queue: LinkedQueue<Slot<Item>>;
  admitted: number;
  admittedBytes: number;
}

/**
 * The fraction of `maxUnsentBytesOfAll` that our unanswered requests to all members may use together, so that a burst
 * of our own requests does not cause a link to be closed for buffer overflow. One request to each member is admitted
 * regardless.
 */
const UNSENT_BYTES_SHARE = 1 / 4;

/** The flow-control windows of all members that have pending requests. */
export class RequestWindows<Item> {
  readonly #context: WindowsContext<Item>;
  readonly #windows = new Map<string, Window<Item>>();
  /** The flow-control windows that may have capacity for a queued request, and that the next `admit` call checks. */
  #changed: Window<Item>[] = [];
  #isAdmitting = false;

  constructor(context: WindowsContext<Item>) {
    this.#context = context;
  }

  /** The number of requests to a member that are queued or in flight. */
  loadOf(address: string): number {
    const window = this.#windows.get(address);
    return window === undefined ? 0 : window.admitted + window.queue.size;
  }

  /**
   * Queues a request (`item`) for a member. A later call of {@link admit} releases it for sending when that member's
   * flow-control window has capacity.
   */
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

  /**
   * Releases queued requests for sending while their members' flow-control windows have capacity. The `onAdmitted`
   * callback may release slots and re-enter this method.
   */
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

  #hasRoom({ admitted, admittedBytes }: Window<Item>, bytes: number): boolean {
    const sharedBytes = this.#context.limits.maxUnsentBytesOfAll * UNSENT_BYTES_SHARE;
    if (admittedBytes + bytes > sharedBytes / this.#windows.size) return false;
    return admitted < this.#context.limits.maxRequestsPerMember;
  }
}
