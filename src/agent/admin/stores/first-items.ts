// Selects the smallest items of a sequence that is too long to hold in memory.

/** Collects the first `limit` items in sort order, and holds at most twice that many at any time. */
export class FirstItems<Item> {
  readonly #limit: number;
  readonly #compare: (a: Item, b: Item) => number;
  readonly #items: Item[] = [];
  /**
   * The largest item that was kept when the list was last trimmed to `limit` items. A new item is discarded unless it
   * sorts before this item.
   */
  #cutoff: Item | undefined;

  constructor(limit: number, compare: (a: Item, b: Item) => number) {
    this.#limit = limit;
    this.#compare = compare;
  }

  add(item: Item): void {
    if (this.#cutoff !== undefined && this.#compare(item, this.#cutoff) >= 0) return;
    if (this.#items.push(item) >= 2 * this.#limit) this.#trim();
  }

  sorted(): Item[] {
    this.#trim();
    return [...this.#items];
  }

  #trim(): void {
    this.#items.sort(this.#compare).splice(this.#limit);
    this.#cutoff = this.#items[this.#limit - 1];
  }
}

/** Compares strings by UTF-16 code units, independently of the locale. */
export function compareTexts(a: string, b: string): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}
