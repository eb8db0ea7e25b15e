// A map for entries that come and go by the thousand. A long-lived Map replaces its table every few changes, and the
// dead tables keep their values alive until a full collection. So every request would be copied to the old generation.

/** The part of Map that calls under way need. It empties an entry's box when it deletes the entry. */
export class BusyMap<Key, Value> {
  readonly #boxes = new Map<Key, { value: Value | undefined }>();

  get size(): number {
    return this.#boxes.size;
  }

  get(key: Key): Value | undefined {
    return this.#boxes.get(key)?.value;
  }

  set(key: Key, value: Value): this {
    this.#boxes.set(key, { value });
    return this;
  }

  /** Deletes an entry, and returns its value. */
  take(key: Key): Value | undefined {
    const box = this.#boxes.get(key);
    if (box === undefined) return undefined;
    const { value } = box;
    box.value = undefined;
    this.#boxes.delete(key);
    return value;
  }

  keys(): Iterable<Key> {
    return this.#boxes.keys();
  }

  *values(): Generator<Value> {
    for (const { value } of this.#boxes.values()) yield value as Value;
  }
}
