// Coalesces changes for a slow reader. For each watched key, such as a member's address, it keeps only the value that
// the reader last saw and the newest value.

import type { AsyncItems } from "../../base/async-items.js";
/** How the value of one watched key, such as a member, changed since the reader last saw it. */
export interface Change<Value> {
  /** The value that the reader last saw; undefined if the key is new to the reader. */
  readonly before: Value | undefined;
  /** The current value; undefined if the key has been removed. */
  readonly after: Value | undefined;
}

interface Reading<Item> {
  resolve(result: IteratorResult<Item, undefined>): void;
  reject(fault: unknown): void;
}

/**
 * An async iterator over the changes of a keyed collection, for one reader. It never queues more than one change per
 * key.
 */
export class CoalescedChanges<Value, Item> implements AsyncItems<Item> {
  readonly #itemOf: (key: string, change: Change<Value>) => Item;
  readonly #onEnd: () => void;
  readonly #isSame: (a: Value | undefined, b: Value | undefined) => boolean;
  #known: ReadonlyMap<string, Value> = new Map();
  readonly #pending = new Map<string, Change<Value>>();
  #waiting: Reading<Item>[] = [];
  #fault: unknown;
  #isOver = false;

  constructor(
    itemOf: (key: string, change: Change<Value>) => Item,
    isSame: (a: Value | undefined, b: Value | undefined) => boolean,
    onEnd: () => void,
  ) {
    this.#itemOf = itemOf;
    this.#isSame = isSame;
    this.#onEnd = onEnd;
  }

  /**
   * Queues a change for each key whose value in `present` differs from its value in `known`. `known` defaults to the
   * `present` of the previous call.
   */
  update(present: ReadonlyMap<string, Value>, known = this.#known): void {
    if (this.#isOver) return;
    for (const [key, after] of present) this.#note(key, known.get(key), after);
    for (const [key, before] of known) {
      if (!present.has(key)) this.#note(key, before, undefined);
    }
    this.#known = present;
    this.#deliverPending();
  }

  /** Ends the iteration. If `fault` is given, it is thrown to the reader once. */
  end(fault?: unknown): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#onEnd();
    const [first, ...others] = this.#waiting;
    if (first === undefined || fault === undefined) this.#fault = fault;
    else first.reject(fault);
    for (const { resolve } of fault === undefined ? this.#waiting : others) {
      resolve({ value: undefined, done: true });
    }
    this.#waiting = [];
  }

  next(): Promise<IteratorResult<Item, undefined>> {
    const item = this.#take();
    if (item !== undefined) return Promise.resolve(item);
    if (this.#fault !== undefined) {
      const fault = this.#fault;
      this.#fault = undefined;
      return Promise.reject(fault);
    }
    if (this.#isOver) return Promise.resolve({ value: undefined, done: true });
    return new Promise((resolve, reject) => this.#waiting.push({ resolve, reject }));
  }

  /** Called when the reader stops iterating, for example with `break`. */
  return(): Promise<IteratorResult<Item, undefined>> {
    this.#pending.clear();
    this.end();
    return Promise.resolve({ value: undefined, done: true });
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  #note(key: string, known: Value | undefined, after: Value | undefined): void {
    const pending = this.#pending.get(key);
    const before = pending === undefined ? known : pending.before;
    if (this.#isSame(before, after)) this.#pending.delete(key);
    else if (pending !== undefined || !this.#isSame(known, after)) {
      this.#pending.set(key, { before, after });
    }
  }

  #deliverPending(): void {
    while (this.#waiting.length > 0) {
      const item = this.#take();
      if (item === undefined) return;
      this.#waiting.shift()?.resolve(item);
    }
  }

  #take(): IteratorResult<Item, undefined> | undefined {
    for (const [key, change] of this.#pending) {
      this.#pending.delete(key);
      return { value: this.#itemOf(key, change), done: false };
    }
    return undefined;
  }
}
