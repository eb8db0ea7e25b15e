// Tracks which cluster a peer belongs to. Two clusters should merge when an operator connects them through a seed. They
// should not merge by accident, when a peer takes over an address that the other cluster remembers.
//
// The first two peers of a cluster pick a random id when they meet. A merge makes the smaller id current, and remembers
// the other id in order to recognise peers that have not learned of the merge yet.

/**
 * The maximum number of former cluster ids (from clusters that have merged) that are remembered in addition to the
 * current id. The smallest ids are kept, plus one of the peer's original ids.
 */
export const MAX_FORMER_IDS = 255;

/** The current id of this peer's cluster, and the ids of the clusters that have merged into it. */
export class ClusterIds {
  /**
   * All ids in ascending order: the current cluster id first, then the ids of the clusters that merged into it. Empty
   * for a peer that was never part of a cluster.
   */
  all: readonly number[];
  /**
   * A cluster id that this peer has had from the start, and that is never evicted, however many ids other members
   * report. Peers that were offline for a while recognise our cluster by this id.
   */
  #pinnedId: number | undefined;

  constructor(ids: readonly number[]) {
    this.all = ids.slice(0, MAX_FORMER_IDS + 1);
    this.#pinnedId = this.all.at(-1);
  }

  get isEmpty(): boolean {
    return this.all.length === 0;
  }

  /** Forgets all ids, as if this peer had never been part of a cluster. */
  clear(): void {
    this.all = [];
    this.#pinnedId = undefined;
  }

  /** Whether any of the other peer's cluster ids is also one of ours. */
  knowsOneOf(theirs: readonly number[]): boolean {
    if (theirs[0] === this.all[0]) return theirs.length > 0;
    const ours = new Set(this.all);
    return theirs.some((id) => ours.has(id));
  }

  /**
   * Adds another peer's cluster ids to ours, and returns whether our set changed. If there are too many ids, it keeps
   * `#pinnedId` and the smallest ids. All peers thus evict the same ids, and do not endlessly send each other ids that
   * the receiver has just evicted.
   */
  merge(theirs: readonly number[]): boolean {
    const all = [...new Set([...this.all, ...theirs])].sort((a, b) => a - b);
    this.#pinnedId ??= all.at(-1);
    const lasting = this.#pinnedId ?? 0;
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
