// Numbers the epochs of a shard, so that a successor can tell an outdated copy without asking its member.
//
// Invariant: an epoch lies just above another only if it continues that one's chain. Any other epoch is drawn at
// random: on a disk, at an older release, and after a take-over from a failed holder, which may go on beyond a split.

import type { StoreContext } from "../cluster/store-context.js";
import { newId } from "../cluster/store-context.js";
import { isServed, type Listing } from "../cluster/store-directory.js";

/** Each step is random, so that rivals differ. Epochs can be compared across hundreds of steps. */
const MAX_STEP = 2 ** 16;
const MAX_DISTANCE = 2 ** 24;

/** Whether the epoch comes after the other in one unbroken chain. */
export function follows(epoch: number, earlier: number): boolean {
  return epoch > earlier && epoch - earlier < MAX_DISTANCE;
}

/** Continues the chain of a blocked member's copy, or else that of a holder's. */
export function nextEpoch(
  context: Pick<StoreContext, "mesh" | "directory">,
  shard: number,
): number {
  const { directory } = context;
  const copies = [...directory.copiesOf(shard)];
  const [, start] =
    copies.find(([address]) => directory.excluded.has(address)) ??
    copies.find(([, listing]) => isServed(listing)) ??
    [];
  if (start === undefined) return newId(context);
  const epochs = copies.map(([, { holderEpoch }]) => holderEpoch);
  const later = epochs.filter((epoch) => follows(epoch, start.holderEpoch));
  return Math.max(start.holderEpoch, ...later) + 1 + Math.floor(context.mesh.random() * MAX_STEP);
}

/** The current copies of earlier epochs that a new holder has merged. */
export class MergedEpochs {
  /** By epoch: the latest round. Its holder's copy counts as Infinity. */
  readonly #rounds = new Map<number, number>();

  get isEmpty(): boolean {
    return this.#rounds.size === 0;
  }

  add(listing: Listing | undefined): void {
    if (listing?.state !== "current") return;
    const { holderEpoch, round = Infinity } = listing;
    this.#rounds.set(holderEpoch, Math.max(round, this.#rounds.get(holderEpoch) ?? round));
  }

  hasHolderOf({ holderEpoch }: Listing): boolean {
    return this.#rounds.get(holderEpoch) === Infinity;
  }

  /** Whether they have all acknowledged writes of that copy. A current backup has those of its holder. */
  covers({ holderEpoch, round }: Listing): boolean {
    return [...this.#rounds].some(([epoch, latest]) =>
      epoch === holderEpoch ? latest >= (round ?? latest) : follows(epoch, holderEpoch),
    );
  }
}
