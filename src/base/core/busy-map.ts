// A map for entries that come and go by the thousand. A Map replaces its table every few changes. Once one table is in
// the old generation, all later ones keep their entries alive until a full collection. So this map starts a new Map
// from time to time, which dies young.

const DELETES_UNTIL_RENEWAL = 16;

/** The part of Map that calls under way need. */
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
    // The limit grows with the size, so that copying costs little for each delete.
    if (this.#deletes >= DELETES_UNTIL_RENEWAL * (1 + this.size)) {
      this.#entries = new Map(this.#entries);
      this.#deletes = 0;
    }
    return value;
  }

  /** Skips the entries that are taken meanwhile. */
  *keys(): Generator<Key> {
    for (const key of this.#entries.keys()) if (this.has(key)) yield key;
  }

  *values(): Generator<Value> {
    for (const key of this.keys()) yield this.get(key) as Value;
  }
}
