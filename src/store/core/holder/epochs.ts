// Assigns numbers to the epochs of a shard. An epoch is the period in which one holder has the shard open. By comparing
// epoch numbers, a new holder recognises an outdated copy without contacting the member that has it.
//
// Invariant: a number is slightly higher than another only if its epoch is a successor of the other epoch. An epoch
// without a known predecessor gets a random number. That applies to copies loaded from disk, and to
// a take-over from a failed holder, which may still be running on the other side of a split.

import type { StoreContext } from "../context/store-context.js";
import { newId } from "../context/store-context.js";
import { isServed, type Listing } from "../directory/store-directory.js";

/**
 * The maximum step from one epoch number (the ID of a holder's tenure of a shard) to the next. The step is random, so
 * that competing holders get different numbers. It is small enough that two epochs can still be ordered when they are
 * hundreds of steps apart.
 */
const MAX_STEP = 2 ** 16;
const MAX_DISTANCE = 2 ** 24;
/** The adoptions after the loss of a keeper are numbered this much higher than those before. */
const ROUND_GAP = 2 ** 20;

type Context = Pick<StoreContext, "mesh" | "directory">;

/** Numbers one holder's epoch of a shard, and its adoptions of other members' copies. */
export class Tenure {
  epoch: number;
  readonly #context: Context;
  readonly #formerEpochs = new Set<number>();
  #round: number;

  constructor(context: Context, shard: number) {
    this.#context = context;
    this.epoch = nextEpoch(context, shard);
    this.#round = newId(context);
  }

  isOwn(listing: Listing | undefined): boolean {
    const epoch = listing?.holderEpoch ?? Number.NaN;
    return epoch === this.epoch || this.#formerEpochs.has(epoch);
  }

  nextRound(): number {
    this.#round += 1;
    return this.#round;
  }

  /** Begins and returns an epoch that has no order with any other. */
  renew(): number {
    this.#formerEpochs.add(this.epoch);
    this.epoch = newId(this.#context);
    return this.epoch;
  }

  /** The lost keeper may have taken the shard over. The gap tells it that the later copies may have newer writes. */
  onKeeperLost(): void {
    this.#round += ROUND_GAP;
  }
}

/**
 * Whether a holder adopted the copy while it still counted on the backup that it had adopted in `backupRound`. Its
 * rounds begin at a random number, and go on if it renews its epoch.
 */
export function wasAdoptedBeside({ round = 0 }: Listing, backupRound: number): boolean {
  return round < backupRound + ROUND_GAP && round > backupRound - 1_024 * ROUND_GAP;
}

/**
 * Whether `epoch` is a successor of `earlier`. An epoch identifies one holder's tenure of a shard. A successor's number
 * is slightly higher than its predecessor's, whereas unrelated epochs have random numbers that are far apart.
 */
export function follows(epoch: number, earlier: number): boolean {
  return epoch > earlier && epoch - earlier < MAX_DISTANCE;
}

/**
 * Returns the epoch number (the ID of one holder's tenure of a shard) for a holder that opens the shard. The number is
 * slightly above the epoch of an existing copy, so that the old and new epochs can be ordered. That copy is a blocked
 * member's if there is one, and otherwise a serving holder's. If neither exists, the number is random.
 */
export function nextEpoch(context: Context, shard: number): number {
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
