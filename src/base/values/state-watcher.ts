// The iterator that `watch` returns. It queues the ids of changed entries, and reads an entry's value only when that
// entry is yielded, so a slow reader gets the newest state. The queue is bounded, because it holds each id once, and
// only for entries that exist or that the reader has already seen.

import { onAbort } from "../abort-listeners.js";
import type { AsyncItems } from "../async-items.js";
import { queueMicrotask } from "../platform-timers.js";
import type { KeyFilter } from "./state-values.js";

/** Options of {@link SharedMap.watch} and {@link Presence.watch}. */
export interface StateWatchOptions extends KeyFilter {
  /** When this signal is aborted, the iteration ends. */
  readonly signal?: AbortSignal | undefined;
}

/** The map or presence set that a `StateWatcher` observes. */
export interface WatchSource<Event> {
  readonly signal: AbortSignal | undefined;
  /**
   * The set of open `watch` iterators, which the peer closes when it stops. Undefined if the peer has already stopped.
   */
  readonly open: Set<{ close(): void }> | undefined;
  /** Calls `onChange` for each existing entry, and then for each change. Returns a function that unsubscribes. */
  observe(onChange: (id: string, exists: boolean) => void): () => void;
  eventOf(id: string): Event;
}

const DONE = { done: true, value: undefined } as const;

/** The async iterator for one call of `watch`. */
export class StateWatcher<Event> implements AsyncItems<Event> {
  readonly #source: WatchSource<Event>;
  /** The ids of changed entries that have not been yielded yet, each with whether the entry currently exists. */
  readonly #pending = new Map<string, boolean>();
  /**
   * The ids of the entries that exist as far as the reader knows: the last event yielded for each was not a deletion.
   */
  readonly #known = new Set<string>();
  readonly #readers: ((result: IteratorResult<Event, undefined>) => void)[] = [];
  /**
   * The iterator over `#pending`. It is kept between reads, because a new Map iterator would have to skip all deleted
   * slots again.
   */
  #cursor: Iterator<[string, boolean], undefined> | undefined;
  #stopObserving: (() => void) | undefined;
  readonly #stopListening: () => void;
  #isDue = false;

  constructor(source: WatchSource<Event>) {
    this.#source = source;
    this.#stopListening = onAbort(source.signal, () => void this.return());
    this.#stopObserving = source.observe((id, exists) => this.#onChange(id, exists));
    source.open?.add(this);
    if (source.signal?.aborted === true) void this.return();
    else if (source.open === undefined) this.close();
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  next(): Promise<IteratorResult<Event, undefined>> {
    return new Promise((resolve) => {
      this.#readers.push(resolve);
      this.#deliver();
    });
  }

  return(): Promise<IteratorResult<Event, undefined>> {
    this.#pending.clear();
    this.close();
    return Promise.resolve(DONE);
  }

  /** Ends the watch. Pending changes can still be read. */
  close(): void {
    this.#stopObserving?.();
    this.#stopObserving = undefined;
    this.#stopListening();
    this.#source.open?.delete(this);
    this.#deliver();
  }

  #onChange(id: string, exists: boolean): void {
    if (exists || this.#known.has(id)) this.#pending.set(id, exists);
    else this.#pending.delete(id);
    // Discard the cached iterator over `#pending`. While no one reads, it would keep alive every hash table that the
    // Map has outgrown.
    this.#cursor = undefined;
    if (this.#isDue || this.#readers.length === 0) return;
    // Deliver the change in a microtask. The map or presence set is in the middle of a state change, and delivery
    // validates the value with the application's schema, which is application code.
    this.#isDue = true;
    queueMicrotask(() => {
      this.#isDue = false;
      this.#deliver();
    });
  }

  #deliver(): void {
    while (this.#readers.length > 0 && this.#pending.size > 0) {
      this.#cursor ??= this.#pending.entries();
      const [id = "", exists] = this.#cursor.next().value ?? [];
      this.#pending.delete(id);
      if (exists) this.#known.add(id);
      else this.#known.delete(id);
      const value = this.#source.eventOf(id);
      this.#readers.shift()?.({ done: false, value });
    }
    if (this.#stopObserving === undefined) for (const end of this.#readers.splice(0)) end(DONE);
  }
}
