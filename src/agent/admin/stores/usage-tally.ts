// Sums the entries of a store by prefix, in bounded memory.
//
// It follows the Space-Saving algorithm (Metwally, Agrawal and El Abbadi), and drops prefixes in batches.
// Invariant: a prefix that is not tracked has at most `#droppedBytes`, so no large prefix is overlooked.

import { compareTexts, FirstItems } from "./first-items.js";

export const DEFAULT_USAGE_ROWS = 20;
export const MAX_USAGE_ROWS = 1_000;
/**
 * The maximum number of key prefixes that are tracked. If a store has no more prefixes than this, all totals are exact.
 */
const MAX_PREFIXES = 20_000;
/**
 * Matches the first segment of a key, including the `:` or `/` that ends it. Consecutive separators count as one, as in
 * `https://`. Leading separators do not end a segment, as in `/api/`.
 */
const SEGMENT = /^[:/]*[^:/]+[:/]+/;

interface Sum {
  keys: number;
  bytes: number;
}

interface PrefixSum extends Sum {
  readonly prefix: string;
  /**
   * The most by which this prefix's byte total may be too low. Keys that were added while the prefix was not tracked
   * are missing from the total.
   */
  readonly missedBytes: number;
}

interface KeyGroup extends Sum {
  readonly kind: "prefix" | "no-prefix" | "other";
  readonly prefix: string;
  readonly approximate: boolean;
}

interface EntrySize {
  readonly key: string;
  readonly bytes: number;
}

/**
 * A store's size in total and by key prefix, and its largest entries. The message `StoreUsage` of the admin service
 * describes the fields.
 */
export interface Usage extends Sum {
  readonly groups: KeyGroup[];
  readonly largest: EntrySize[];
  readonly approximate: boolean;
}

/** Groups keys that begin with `base` by the segment that follows it. */
export class UsageTally {
  readonly #base: string;
  readonly #rows: number;
  readonly #total: Sum = { keys: 0, bytes: 0 };
  readonly #unprefixed: Sum = { keys: 0, bytes: 0 };
  readonly #prefixes = new Map<string, PrefixSum>();
  readonly #largest: FirstItems<EntrySize>;
  #droppedBytes = 0;

  constructor(base: string, rows: number) {
    this.#base = base;
    this.#rows = rows;
    this.#largest = new FirstItems(rows, (a, b) => b.bytes - a.bytes || compareTexts(a.key, b.key));
  }

  get keys(): number {
    return this.#total.keys;
  }

  add(key: string, bytes: number): void {
    for (const sum of [this.#total, this.#sumFor(key)]) {
      sum.keys += 1;
      sum.bytes += bytes;
    }
    this.#largest.add({ key, bytes });
  }

  result(): Usage {
    const groups = [...this.#prefixes.values()]
      .sort(largestFirst)
      .slice(0, this.#rows)
      .map(groupOf);
    if (this.#unprefixed.keys > 0)
      groups.push({ kind: "no-prefix", prefix: "", ...this.#unprefixed, approximate: false });
    groups.sort(largestFirst);
    const other = { ...this.#total };
    for (const { keys, bytes } of groups) {
      other.keys -= keys;
      other.bytes -= bytes;
    }
    if (other.keys > 0) {
      const approximate = groups.some((group) => group.approximate);
      groups.push({ kind: "other", prefix: "", ...other, approximate });
    }
    const approximate = this.#droppedBytes > 0;
    return { ...this.#total, groups, largest: this.#largest.sorted(), approximate };
  }

  #sumFor(key: string): Sum {
    const segment = SEGMENT.exec(key.slice(this.#base.length))?.[0];
    if (segment === undefined) return this.#unprefixed;
    const prefix = key.slice(0, this.#base.length + segment.length);
    const known = this.#prefixes.get(prefix);
    if (known !== undefined) return known;
    if (this.#prefixes.size >= MAX_PREFIXES) this.#dropSmallerHalf();
    const sum = { prefix, keys: 0, bytes: 0, missedBytes: this.#droppedBytes };
    this.#prefixes.set(prefix, sum);
    return sum;
  }

  #dropSmallerHalf(): void {
    const mostBytesOf = ({ bytes, missedBytes }: PrefixSum): number => bytes + missedBytes;
    const sums = [...this.#prefixes.values()].sort((a, b) => mostBytesOf(b) - mostBytesOf(a));
    for (const sum of sums.slice(MAX_PREFIXES / 2)) {
      this.#prefixes.delete(sum.prefix);
      this.#droppedBytes = Math.max(this.#droppedBytes, mostBytesOf(sum));
    }
  }
}

function groupOf({ prefix, keys, bytes, missedBytes }: PrefixSum): KeyGroup {
  return { kind: "prefix", prefix, keys, bytes, approximate: missedBytes > 0 };
}

function largestFirst(a: KeyGroup | PrefixSum, b: KeyGroup | PrefixSum): number {
  return b.bytes - a.bytes || compareTexts(a.prefix, b.prefix);
}
