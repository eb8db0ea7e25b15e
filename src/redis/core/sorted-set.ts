// A sorted set: a map from members to scores. It is sorted when it is first ranked, and then kept in order.

export type Entry = readonly [member: string, score: number];

export class SortedSet {
  readonly #scores: Map<string, number>;
  #ranking: Entry[] | undefined;

  constructor(scores = new Map<string, number>(), ranking?: Entry[]) {
    this.#scores = scores;
    this.#ranking = ranking;
  }

  get size(): number {
    return this.#scores.size;
  }

  /** The entries by rising score. Equal scores are ordered by their members. */
  get ranking(): readonly Entry[] {
    this.#ranking ??= [...this.#scores].sort(compare);
    return this.#ranking;
  }

  /** The entries, sorted if the ranking is cached. A set that is stored in order is quick to sort after decoding. */
  get entries(): Iterable<Entry> {
    return this.#ranking ?? this.#scores;
  }

  copy(): SortedSet {
    return new SortedSet(new Map(this.#scores), this.#ranking?.slice());
  }

  has(member: string): boolean {
    return this.#scores.has(member);
  }

  get(member: string): number | undefined {
    return this.#scores.get(member);
  }

  set(member: string, score: number): void {
    if (this.#ranking !== undefined) this.delete(member);
    this.#scores.set(member, score);
    this.#ranking?.splice(this.#rankOf([member, score]), 0, [member, score]);
  }

  delete(member: string): boolean {
    const rank = this.#ranking && this.rankOf(member);
    if (rank !== undefined) this.#ranking?.splice(rank, 1);
    return this.#scores.delete(member);
  }

  rankOf(member: string): number | undefined {
    const score = this.#scores.get(member);
    return score === undefined ? undefined : this.#rankOf([member, score]);
  }

  /** Counts the entries at the start of the ranking for which `isBelow` holds. */
  countBelow(isBelow: (entry: Entry) => boolean): number {
    const { ranking } = this;
    let [low, high] = [0, ranking.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (isBelow(ranking[middle] as Entry)) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #rankOf(entry: Entry): number {
    return this.countBelow((other) => compare(other, entry) < 0);
  }
}

function compare(a: Entry, b: Entry): number {
  if (a[1] !== b[1]) return a[1] < b[1] ? -1 : 1;
  return a[0] < b[0] ? -1 : Number(a[0] !== b[0]);
}
