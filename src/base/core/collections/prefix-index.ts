// Indexes for finding the keys that have a given prefix, and the observers whose prefix matches a given key. A lookup's
// cost depends mainly on the number of matches.

/**
 * The maximum number of keys in one sorted chunk (called a run) of `SortedKeys`. A longer chunk is split in half, so
 * that an insert shifts few keys.
 */
const MAX_RUN_KEYS = 256;

/** A set of keys in the order of `Array.prototype.sort`. */
export class SortedKeys {
  /** The keys, split into consecutive sorted chunks. No chunk is empty. */
  readonly #runs: string[][] = [];

  /** Adds a key, which must not be in the set yet. */
  add(key: string): void {
    const at = this.#runIndexOf(key);
    const run = this.#runs[at];
    if (run === undefined) return void this.#runs.push([key]);
    run.splice(indexIn(run, key), 0, key);
    if (run.length <= MAX_RUN_KEYS) return;
    this.#runs.splice(at, 1, run.slice(0, MAX_RUN_KEYS / 2), run.slice(MAX_RUN_KEYS / 2));
  }

  /** Removes a key, which must be in the set. */
  delete(key: string): void {
    const at = this.#runIndexOf(key);
    const run = this.#runs[at] ?? [];
    run.splice(indexIn(run, key), 1);
    if (run.length === 0) this.#runs.splice(at, 1);
  }

  withPrefix(prefix: string): string[] {
    const keys: string[] = [];
    let at = this.#runIndexOf(prefix);
    for (let run = this.#runs[at]; run !== undefined; run = this.#runs[++at]) {
      for (const key of run.slice(indexIn(run, prefix))) {
        if (!key.startsWith(prefix)) return keys;
        keys.push(key);
      }
    }
    return keys;
  }

  #runIndexOf(key: string): number {
    return countWhile(this.#runs.length - 1, (at) => (this.#runs[at + 1]?.[0] ?? "") <= key);
  }
}

function indexIn(run: readonly string[], key: string): number {
  return countWhile(run.length, (at) => (run[at] ?? "") < key);
}

/** Binary search: returns the first index below `length` for which `test` is false, or `length` if there is none. */
function countWhile(length: number, test: (index: number) => boolean): number {
  let low = 0;
  for (let high = length; low < high;) {
    const middle = (low + high) >>> 1;
    if (test(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** An index of observers. Each observer watches the keys of one table that have a given prefix. */
export class PrefixObservers<Observer> {
  /** The observers, keyed by table, then by prefix length, then by prefix. */
  readonly #tables = new Map<string, Map<number, Map<string, Set<Observer>>>>();

  /**
   * Registers an observer for the keys of `table` that start with `prefix`. Returns a function that removes the
   * observer.
   */
  add(table: string, prefix: string, observer: Observer): () => void {
    const lengths = this.#tables.getOrInsertComputed(table, () => new Map());
    const prefixes = lengths.getOrInsertComputed(prefix.length, () => new Map());
    const observers = prefixes.getOrInsertComputed(prefix, () => new Set()).add(observer);
    return () => {
      if (!observers.delete(observer)) return;
      if (observers.size === 0) prefixes.delete(prefix);
      if (prefixes.size === 0) lengths.delete(prefix.length);
      if (lengths.size === 0) this.#tables.delete(table);
    };
  }

  forEach(table: string, key: string, call: (observer: Observer) => void): void {
    for (const [length, prefixes] of this.#tables.get(table) ?? []) {
      prefixes.get(key.slice(0, length))?.forEach(call);
    }
  }
}
