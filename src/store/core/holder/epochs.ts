// Numbers the holder epochs of a shard, so that a successor can recognise an outdated copy without contacting the
// member that has it.
//
// Invariant: an epoch lies just above another epoch only if it continues that epoch's chain. All other epochs are
// random: those of copies loaded from disk, those of older releases, and those after a take-over from a failed holder,
// which may still be running on the other side of a split.

import type { StoreContext } from "../cluster/store-context.js";
import { newId } from "../cluster/store-context.js";
import { isServed, type Listing } from "../cluster/store-directory.js";

/**
 * The maximum increment between consecutive epochs. The increment is random, so that competing holders get different
 * epochs. Epochs remain comparable across hundreds of increments.
 */
const MAX_STEP = 2 ** 16;
const MAX_DISTANCE = 2 ** 24;

/** Whether `epoch` comes after `earlier` in the same unbroken chain. */
export function follows(epoch: number, earlier: number): boolean {
  return epoch > earlier && epoch - earlier < MAX_DISTANCE;
}

/**
 * Returns a new holder's epoch. It continues the chain of a blocked member's copy, or else of a serving holder's copy.
 * If there is neither, it is random.
 */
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

/**
 * Whether the copy listed as `current` has all acknowledged writes of the `other` copy. A holder and its current
 * backups have the same acknowledged writes.
 */
export function covers(current: Listing, other: Listing): boolean {
  if (current.holderEpoch !== other.holderEpoch)
    return follows(current.holderEpoch, other.holderEpoch);
  return current.round === undefined || other.round === undefined || current.round >= other.round;
}
