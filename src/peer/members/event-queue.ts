// The bounded queues of the readers of `peer.events()`. A queue reports how many events it dropped.

import { onAbort } from "../../base/abort-listeners.js";
import type { AsyncItems } from "../../base/async-items.js";
import type { MemberEvent } from "../../membership/core/table/member.js";

/** Emitted in place of events that were dropped because the reader fell too far behind. */
export interface EventsDropped {
  /** Identifies this event as a report of dropped events. */
  readonly type: "events-dropped";
  /** How many events were dropped. The oldest events are dropped first. Call `members()` to get the current state. */
  readonly count: number;
}

/** A membership event, together with the time at which it happened. */
export type TimedEvent = MemberEvent & {
  /** When the event happened, in milliseconds since 1970 by the peer's wall clock. */
  readonly at: number;
};

/** An item that {@link Peer.events} yields: a membership event, or a notice that events were dropped. */
export type PeerEvent = TimedEvent | EventsDropped;

/** The bounded event queue of one reader, which is also the async iterator that the reader consumes. */
export class EventQueue implements AsyncItems<PeerEvent> {
  readonly #maxQueued: number;
  readonly #onClose: (queue: EventQueue) => void;
  #events: TimedEvent[] = [];
  #dropped = 0;
  #waiting: ((result: IteratorResult<PeerEvent, undefined>) => void)[] = [];
  #isClosed = false;

  constructor(maxQueued: number, onClose: (queue: EventQueue) => void) {
    this.#maxQueued = maxQueued;
    this.#onClose = onClose;
  }

  /** How many events wait for the reader. */
  get length(): number {
    return this.#events.length;
  }

  /** Adds an event. Returns the number of events that were dropped because the queue was full. */
  push(event: TimedEvent): number {
    if (this.#isClosed) return 0;
    const waiting = this.#waiting.shift();
    if (waiting !== undefined) {
      waiting({ value: event, done: false });
      return 0;
    }
    this.#events.push(event);
    if (this.#events.length <= this.#maxQueued) return 0;
    this.#events.shift();
    this.#dropped += 1;
    return 1;
  }

  /** Ends the queue. Queued events can still be read. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    for (const waiting of this.#waiting) waiting({ value: undefined, done: true });
    this.#waiting = [];
    this.#onClose(this);
  }

  next(): Promise<IteratorResult<PeerEvent, undefined>> {
    if (this.#dropped > 0) {
      const count = this.#dropped;
      this.#dropped = 0;
      return Promise.resolve({ value: { type: "events-dropped", count }, done: false });
    }
    const event = this.#events.shift();
    if (event !== undefined) return Promise.resolve({ value: event, done: false });
    if (this.#isClosed) return Promise.resolve({ value: undefined, done: true });
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  /** Called when the reader stops iterating, for example with `break`. */
  return(): Promise<IteratorResult<PeerEvent, undefined>> {
    this.#events = [];
    this.#dropped = 0;
    this.close();
    return Promise.resolve({ value: undefined, done: true });
  }

  [Symbol.asyncIterator](): this {
    return this;
  }
}

/** The readers of one peer, each with a queue of its own. */
export class EventReaders {
  readonly #maxQueued: number;
  readonly #wallClockMs: () => number;
  readonly #queues = new Set<EventQueue>();
  /** The number of events dropped because their readers were too slow. */
  dropped = 0;

  constructor(maxQueued: number, wallClockMs: () => number) {
    this.#maxQueued = maxQueued;
    this.#wallClockMs = wallClockMs;
  }

  /** The queue length of the slowest reader. */
  get fill() {
    const length = Math.max(0, ...Array.from(this.#queues, (queue) => queue.length));
    return { length, limit: this.#maxQueued };
  }

  /** Adds a reader, which lasts until it stops reading or the signal is aborted. */
  add(signal: AbortSignal | undefined): EventQueue {
    signal?.throwIfAborted();
    const queue = new EventQueue(this.#maxQueued, () => {
      this.#queues.delete(queue);
      stopListening();
    });
    this.#queues.add(queue);
    const stopListening = onAbort(signal, () => queue.close());
    return queue;
  }

  onEvent(event: MemberEvent): void {
    if (this.#queues.size === 0) return;
    // Put the spread last for two reasons. V8 is several times slower if a key follows a spread. Also, an event from a
    // worker thread already has an `at` timestamp, which must not be overwritten.
    const timed = { at: this.#wallClockMs(), ...event };
    for (const queue of this.#queues) this.dropped += queue.push(timed);
  }

  /** Ends all queues. Queued events can still be read. */
  close(): void {
    for (const queue of this.#queues) queue.close();
  }
}
