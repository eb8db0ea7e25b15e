// Tracks which cluster a peer belongs to. Two clusters merge when a person connects them by a seed, but not
// when a peer of one happens to have an address that the other remembers. The first two peers of a cluster draw
// its id when they meet. A merge keeps the smaller id and remembers the other, to recognise peers that have not
// heard of the merge.

/** Ids that are remembered beside the present one: the smallest, and one that was there from the start. */
export const MAX_FORMER_IDS = 255;

/** The ids of one peer's cluster. */
export class ClusterIds {
  /** The smallest first, which is the present one, then those that became part of it. */
  #ids: readonly number[];
  /** However many others a member tells of: by this one those know us who were away meanwhile. */
  #lasting: number | undefined;

  constructor(ids: readonly number[]) {
    this.#ids = ids.slice(0, MAX_FORMER_IDS + 1);
    this.#lasting = this.#ids.at(-1);
  }

  /** The present one first; empty for a peer that was never part of a cluster. */
  get all(): readonly number[] {
    return this.#ids;
  }

  get isEmpty(): boolean {
    return this.#ids.length === 0;
  }

  /** True when one of them is ours too. */
  knowsOneOf(theirs: readonly number[]): boolean {
    if (theirs[0] === this.#ids[0]) return theirs.length > 0;
    const ours = new Set(this.#ids);
    return theirs.some((id) => ours.has(id));
  }

  /**
   * Those are of our cluster too. Returns whether that is new. Of too many the smallest stay, at all peers
   * the same but for one: otherwise peers would tell each other again and again what the others have just forgotten.
   */
  merge(theirs: readonly number[]): boolean {
    const all = [...new Set([...this.#ids, ...theirs])].sort((a, b) => a - b);
    this.#lasting ??= all.at(-1);
    const lasting = this.#lasting ?? 0;
    const smallest = all.slice(0, MAX_FORMER_IDS + 1);
    const kept = smallest.includes(lasting)
      ? smallest
      : [...smallest.slice(0, MAX_FORMER_IDS), lasting];
    const ours = new Set(this.#ids);
    if (kept.every((id) => ours.has(id))) return false;
    this.#ids = kept;
    return true;
  }
}
