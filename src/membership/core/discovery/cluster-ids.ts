// Tracks which cluster a peer belongs to. Two clusters merge when a person connects them by a seed, but not
// when a peer of one happens to have an address that the other remembers. The first two peers of a cluster draw
// its id when they meet. A merge keeps the smaller id and remembers the other, to recognise peers that have not
// heard of the merge.

/** Maximum number of ids remembered beside the current one: the smallest, and one that was there from the start. */
export const MAX_FORMER_IDS = 255;

/** The ids of one peer's cluster. */
export class ClusterIds {
  /** In ascending order: the current id, then those merged into it. Empty for a peer that was never part of a cluster. */
  all: readonly number[];
  /** An id that is never evicted, however many others a member reports. Peers that were away recognise us by it. */
  #lasting: number | undefined;

  constructor(ids: readonly number[]) {
    this.all = ids.slice(0, MAX_FORMER_IDS + 1);
    this.#lasting = this.all.at(-1);
  }

  get isEmpty(): boolean {
    return this.all.length === 0;
  }

  /** True if we share an id with them. */
  knowsOneOf(theirs: readonly number[]): boolean {
    if (theirs[0] === this.all[0]) return theirs.length > 0;
    const ours = new Set(this.all);
    return theirs.some((id) => ours.has(id));
  }

  /**
   * Adds these ids to our cluster's, and returns whether any was new. If there are too many, the smallest stay, so that
   * all peers keep the same ones (except `#lasting`). Otherwise peers would keep telling each other the ids that the
   * others had just evicted.
   */
  merge(theirs: readonly number[]): boolean {
    const all = [...new Set([...this.all, ...theirs])].sort((a, b) => a - b);
    this.#lasting ??= all.at(-1);
    const lasting = this.#lasting ?? 0;
    const smallest = all.slice(0, MAX_FORMER_IDS + 1);
    const kept = smallest.includes(lasting)
      ? smallest
      : [...smallest.slice(0, MAX_FORMER_IDS), lasting];
    const ours = new Set(this.all);
    if (kept.every((id) => ours.has(id))) return false;
    this.all = kept;
    return true;
  }
}
