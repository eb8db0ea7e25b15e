// What a map promises, checked from the outside. Each write has a value of its own, and the checker knows which
// value it replaced. It knows nothing of stamps.

/** What one process reads of the map. */
export interface MapView {
  /** Stands for the process: a restart is another one. */
  readonly holder: object;
  readonly address: string;
  readonly values: ReadonlyMap<string, string>;
}

/** The writes of one map. */
export class MapAccount {
  /** By process: the values that it has overwritten or deleted, or has seen replaced. */
  readonly #replaced = new Map<object, Set<string>>();
  readonly #lastRead = new Map<object, Map<string, string>>();
  /** By key: the processes that have set it, or undefined once it has been deleted. */
  readonly #setters = new Map<string, Set<object> | undefined>();

  /** `before` is what the writer read just before. A `value` of undefined is a delete. */
  onWrite(
    holder: object,
    key: string,
    before: string | undefined,
    value: string | undefined,
  ): void {
    if (before !== undefined) this.#replacedAt(holder).add(before);
    if (value === undefined) this.#setters.set(key, undefined);
    else if (this.#setters.has(key)) this.#setters.get(key)?.add(holder);
    else this.#setters.set(key, new Set([holder]));
  }

  /** At any time: a process never reads a value again that was replaced there. */
  returnsIn({ holder, address, values }: MapView): string[] {
    const replaced = this.#replacedAt(holder);
    for (const [key, value] of this.#lastRead.get(holder) ?? []) {
      if (values.get(key) !== value) replaced.add(value);
    }
    this.#lastRead.set(holder, new Map(values));
    return [...values]
      .filter(([, value]) => replaced.has(value))
      .map(([key, value]) => `${address} reads ${key} = ${value}, which it had seen replaced`);
  }

  /** In a calm cluster: all read the same, and a key that was never deleted is there if one of its writers is. */
  atRest(views: readonly MapView[]): string[] {
    const faults = views.flatMap((view) => this.returnsIn(view));
    const [first] = views;
    for (const [key, setters] of this.#setters) {
      const expected = first?.values.get(key);
      const other = views.find(({ values }) => values.get(key) !== expected);
      if (other !== undefined) {
        faults.push(
          `${first?.address} reads ${key} = ${expected}, and ${other.address} reads ${other.values.get(key)}`,
        );
      } else if (expected === undefined && views.some(({ holder }) => setters?.has(holder))) {
        faults.push(`${key} was never deleted, and nobody has it`);
      }
    }
    return faults;
  }

  #replacedAt(holder: object): Set<string> {
    const replaced = this.#replaced.get(holder) ?? new Set();
    this.#replaced.set(holder, replaced);
    return replaced;
  }
}
