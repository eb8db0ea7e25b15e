// Selects the first items of an order from a sequence that is too long to keep.

/** Keeps at most twice `limit` items. */
export class FirstItems<Item> {
  readonly #limit: number;
  readonly #compare: (a: Item, b: Item) => number;
  readonly #items: Item[] = [];
  /** An item that does not precede this one cannot be among the first. */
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

/** The order of UTF-16 code units, which does not depend on the locale. */
export function compareTexts(a: string, b: string): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}
