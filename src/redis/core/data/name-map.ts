// A map from names to texts, in a value's first sequence. It holds a hash, a set, or the scores of a sorted set.
//
// An item is four bytes of the name's hash, the packed name, and the text. A small map keeps the order of insertion, as
// Redis does. A larger one is sorted, and its value's text is `s`. So a hash serves as a cursor that no change
// invalidates.

import { hashText } from "../../../base/core/members/fingerprint.js";
import { endOfPacked, packOne, uint32At, uint32Text, unpackOne } from "../packing.js";
import { compareTexts, each, mapped, type Steps, sorted } from "../steps.js";
import { HEAP_BYTES } from "./memory-meter.js";
import type { Sequence } from "./sequence.js";
import type { Value } from "./value.js";

/**
 * The size up to which a map keeps its insertion order. Redis does so for up to 512 fields, if no field or value
 * exceeds 64 bytes.
 */
const UNSORTED = { items: 512, bytes: 72 * 1_024 };
/** To delete more than this share of the names, one pass over all items is faster than a search for each. */
const REBUILT_SHARE = 1 / 16;
const SORTED = "s";
const HASH_SEED = 0x52_45_44_49;
const HASH_BYTES = 4;

export type Entry = readonly [name: string, text: string];

/** A view of a value. It has no state, so it is cheap to create. */
export class NameMap {
  readonly #value: Value;
  readonly #items: Sequence;

  constructor(value: Value) {
    this.#value = value;
    this.#items = value.sequence(0);
  }

  get size(): number {
    return this.#items.size;
  }

  get(name: string): string | undefined {
    const prefix = prefixOf(name);
    const item = this.#items.at(this.#placeOf(prefix));
    return item?.startsWith(prefix) ? item.slice(prefix.length) : undefined;
  }

  has(name: string): boolean {
    return this.get(name) !== undefined;
  }

  /** Returns whether the name is new. */
  set(name: string, text: string): boolean {
    const items = this.#items;
    const prefix = prefixOf(name);
    const index = this.#placeOf(prefix);
    const isNew = items.at(index)?.startsWith(prefix) !== true;
    items.splice(index, isNew ? 0 : 1, [prefix + text]);
    this.#sortIfLarge();
    return isNew;
  }

  /** Fills an empty map. The names must differ. */
  *fill(entries: Iterable<Entry>): Steps {
    const items = yield* mapped(entries, ([name, text]) => prefixOf(name) + text);
    if (items.length > UNSORTED.items) this.#value.text = SORTED;
    yield* this.#items.pushAll(this.#isSorted() ? yield* sorted(items, compareTexts) : items);
    this.#sortIfLarge();
  }

  /** The names must exist, and must differ. */
  *deleteAll(names: readonly string[]): Steps {
    const items = this.#items;
    if (names.length === items.size) return items.splice(0, items.size);
    if (names.length <= REBUILT_SHARE * items.size)
      return yield* each(names, (name) => this.delete(name));
    const deleted = new Set<string>();
    const kept: string[] = [];
    yield* each(names, (name) => deleted.add(name));
    yield* each(
      items.from(0),
      (item) => deleted.has(unpackOne(item, HASH_BYTES)) || kept.push(item),
    );
    items.splice(0, items.size);
    yield* items.pushAll(kept);
  }

  /** Returns the text that the name had. */
  delete(name: string): string | undefined {
    const prefix = prefixOf(name);
    const index = this.#placeOf(prefix);
    const item = this.#items.at(index);
    if (!item?.startsWith(prefix)) return undefined;
    this.#items.splice(index, 1);
    return item.slice(prefix.length);
  }

  /** Returns the entry at an index from 0 to below `size`. */
  at(index: number): Entry {
    this.#value.meter.lend(2 * HEAP_BYTES.lentItem);
    return entryOf(this.#items.at(index) as string);
  }

  /** The map must not change during the iteration. */
  *[Symbol.iterator](): Generator<Entry> {
    for (const item of this.#items.from(0)) yield entryOf(item);
  }

  names(): string[] {
    return this.#items.slice().map((item) => unpackOne(item, HASH_BYTES));
  }

  entries(): Entry[] {
    return this.#items.slice().map(entryOf);
  }

  /** Goes through a map of any size. `add` appends what the caller makes of an entry. */
  collect<Item>(add: (found: Item[], entry: Entry) => unknown): Steps<Item[]> {
    return this.#items.collect<Item>(0, Infinity, (found, item) => add(found, entryOf(item)));
  }

  /** Returns about `count` entries, and the next cursor or 0. */
  scan(cursor: number, count: number): { readonly cursor: number; readonly entries: Entry[] } {
    const start = uint32Text(cursor);
    const items = this.#items;
    const rest = this.#isSorted()
      ? items.from(items.rankOf(start))
      : items
          .slice()
          .filter((item) => item >= start)
          .sort();
    const entries: Entry[] = [];
    let lastHash = 0;
    for (const item of rest) {
      const hash = uint32At(item, 0);
      if (entries.length >= count && hash !== lastHash) return { cursor: hash, entries };
      entries.push(entryOf(item));
      lastHash = hash;
    }
    return { cursor: 0, entries };
  }

  #isSorted(): boolean {
    return this.#value.text === SORTED;
  }

  #sortIfLarge(): void {
    const items = this.#items;
    if (this.#isSorted() || (items.size <= UNSORTED.items && items.bytes <= UNSORTED.bytes)) return;
    items.splice(0, items.size, items.slice().sort());
    this.#value.text = SORTED;
  }

  /** Returns the index at which the item with this prefix is, or would be added. */
  #placeOf(prefix: string): number {
    if (this.#isSorted()) return this.#items.rankOf(prefix);
    const index = this.#items.indexOfPrefix(prefix);
    return index < 0 ? this.#items.size : index;
  }
}

function prefixOf(name: string): string {
  return uint32Text(hashText(name, HASH_SEED)) + packOne(name);
}

export function entryOf(item: string): Entry {
  return [unpackOne(item, HASH_BYTES), item.slice(endOfPacked(item, HASH_BYTES))];
}
