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

/** Whether a current copy has all acknowledged writes of the other. A holder and its current backups have the same. */
export function covers(current: Listing, other: Listing): boolean {
  if (current.holderEpoch !== other.holderEpoch)
    return follows(current.holderEpoch, other.holderEpoch);
  return current.round === undefined || other.round === undefined || current.round >= other.round;
}
