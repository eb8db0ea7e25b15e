// Numbers the holder epochs of a shard. An epoch lasts while the shard stays open at one holder. The numbers let a new
// holder recognise an outdated copy without contacting the member that has it.
//
// Invariant: an epoch's number lies just above another epoch's number only if it descends from that epoch. All other
// numbers are random: those of copies loaded from disk, those of older library versions, and those after a take-over
// from a failed holder, which may still be running on the other side of a split.

import type { StoreContext } from "../cluster/store-context.js";
import { newId } from "../cluster/store-context.js";
import { isServed, type Listing } from "../cluster/store-directory.js";

/**
 * The maximum increment from one holder's epoch number to the next holder's. The increment is random, so that competing
 * holders get different numbers. Epochs remain comparable across hundreds of increments.
 */
const MAX_STEP = 2 ** 16;
const MAX_DISTANCE = 2 ** 24;

/**
 * Whether the holder epoch `epoch` descends from `earlier`, which is the case if its number lies just above. Unrelated
 * epochs have random numbers that are far apart.
 */
export function follows(epoch: number, earlier: number): boolean {
  return epoch > earlier && epoch - earlier < MAX_DISTANCE;
}

/**
 * Returns the epoch number for a holder that opens the shard. If a blocked member has a copy, the number lies just
 * above that copy's epoch. Otherwise it lies just above a serving holder's epoch. This lets the old and new epochs be
 * ordered. If neither copy exists, the number is random.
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
 * Whether the in-sync copy described by `current` has all acknowledged writes of the `other` copy. A holder and its
 * in-sync backups have the same acknowledged writes.
 */
export function covers(current: Listing, other: Listing): boolean {
  if (current.holderEpoch !== other.holderEpoch)
    return follows(current.holderEpoch, other.holderEpoch);
  return current.round === undefined || other.round === undefined || current.round >= other.round;
}
