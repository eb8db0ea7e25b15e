// A black-box checker for the guarantees of a map. Each write uses a unique value, and the checker knows which value
// that write replaced. It does not look at the map's internal timestamps.

/** What one process reads of the map. */
export interface MapView {
  /** Identifies the process instance. A restarted process gets a new object. */
  readonly holder: object;
  readonly address: string;
  readonly values: ReadonlyMap<string, string>;
}

/** Records the writes to one map, and checks what each process reads. */
export class MapAccount {
  /** For each process, the values that it has overwritten or deleted, or has seen replaced by another value. */
  readonly #replaced = new Map<object, Set<string>>();
  readonly #lastRead = new Map<object, Map<string, string>>();
  /** For each key, the processes that have set it, or undefined if the key has ever been deleted. */
  readonly #setters = new Map<string, Set<object> | undefined>();

  /**
   * Records a write. `before` is the value that the writer read just before it. A `value` of undefined means a delete.
   */
  onWrite(
    holder: object,
    key: string,
    before: string | undefined,
    value: string | undefined,
  ): void {
    if (before !== undefined) this.#replacedAt(holder).add(before);
    if (value === undefined) this.#setters.set(key, undefined);
    else this.#setters.getOrInsert(key, new Set())?.add(holder);
  }

  /**
   * Checks an invariant that holds at all times: a process never reads a value again after it has seen that value
   * replaced. Returns the violations.
   */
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

  /**
   * Checks a settled cluster, and returns the violations. All processes must read the same values, and a key that was
   * never deleted must exist if one of its writers is still running.
   */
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
    return this.#replaced.getOrInsertComputed(holder, () => new Set());
  }
}
