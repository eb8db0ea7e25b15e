// A map for short-lived entries that are added and deleted at a high rate. V8 reallocates a Map's hash table every few
// changes. Once one table is promoted to the old generation, all later tables keep their entries alive until a full
// garbage collection. So this class periodically copies its entries to a new Map, which is collected in the young
// generation.

const DELETES_UNTIL_RENEWAL = 16;

/** Implements the subset of `Map` that is needed to track calls in flight. */
export class BusyMap<Key, Value> {
  #entries = new Map<Key, Value>();
  #deletes = 0;

  get size(): number {
    return this.#entries.size;
  }

  has(key: Key): boolean {
    return this.#entries.has(key);
  }

  get(key: Key): Value | undefined {
    return this.#entries.get(key);
  }

  set(key: Key, value: Value): this {
    this.#entries.set(key, value);
    return this;
  }

  /** Deletes an entry, and returns its value. */
  take(key: Key): Value | undefined {
    const value = this.#entries.get(key);
    if (value === undefined) return undefined;
    this.#entries.delete(key);
    this.#deletes += 1;
    // The threshold grows with the map's size, so that the amortised cost of copying stays low for each delete.
    if (this.#deletes >= DELETES_UNTIL_RENEWAL * (1 + this.size)) {
      this.#entries = new Map(this.#entries);
      this.#deletes = 0;
    }
    return value;
  }

  /** Iterates over the keys, and skips entries that are removed during the iteration. */
  *keys(): Generator<Key> {
    for (const key of this.#entries.keys()) if (this.has(key)) yield key;
  }

  *values(): Generator<Value> {
    for (const key of this.keys()) yield this.get(key) as Value;
  }
}
