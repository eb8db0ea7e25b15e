// Divides a store's capacity between its holders. Normally a holder's share is proportional to the number of shards
// that it serves. But a deploy can leave a holder so few shards that it would refuse one large value, although the
// store is empty. So while the store is mostly empty, the shares are "levelled": each holder gets the capacity for at
// least half of the shards that it would serve in a balanced store, and all shares are scaled down to pay for that.
//
// Invariant: levelling only moves capacity between holders. Counted in shards, the shares add up to the shard count.

import type { StoreContext } from "../context/store-context.js";
import { QUIET_MS } from "../placement/balance-clock.js";
import type { OwnRoom } from "../placement/own-room.js";

type Context = Pick<StoreContext, "mesh" | "directory" | "shardCount">;

/** A lower bound of `factor`. Raising the small shares at most doubles the total, so scaling at most halves a share. */
export const LEAST_FACTOR = 0.5;

/** One holder's part of a store's capacity. */
export class BudgetShare {
  readonly #context: Context;
  readonly #room: OwnRoom;
  /** The cached result of `#level`. A change of any shard's holder clears it. */
  #levelling: number | undefined;
  #levelledUntilMs = 0;
  #isLevelled = false;

  constructor(context: Context, room: OwnRoom) {
    this.#context = context;
    this.#room = room;
  }

  /** This holder's share, divided by the number of shards that it serves. It is 1 without levelling. */
  get factor(): number {
    if (!this.#isLevelled) return 1;
    this.#levelling ??= this.#level();
    return this.#levelling;
  }

  get isRoomy(): boolean {
    return this.#room.isRoomy;
  }

  onClaimChanged(): void {
    this.#levelling = undefined;
  }

  /**
   * Levelling begins only in a mostly empty store, because in a fuller one the holders with many shards need their
   * whole shares. If the store then fills up, levelling lasts until the shards are balanced, or for `QUIET_MS`, the
   * time for which a deploy delays that. Ending it earlier would put a holder with few shards over its budget at once.
   */
  update(now: number): void {
    if (this.isRoomy) this.#levelledUntilMs = now + QUIET_MS;
    else if (this.factor === 1) this.#levelledUntilMs = 0;
    this.#isLevelled = now < this.#levelledUntilMs;
  }

  #level(): number {
    const { directory, mesh, shardCount } = this.#context;
    const counts = new Map<string, number>();
    for (let shard = 0; shard < shardCount; shard += 1) {
      const holder = directory.holderOf(shard);
      if (holder !== undefined) counts.set(holder, (counts.get(holder) ?? 0) + 1);
    }
    let ownFactor = 1;
    let total = shardCount;
    for (const [address, count] of counts) {
      const levelled = Math.max(count, this.#fairShareOf(address) / 2);
      total += levelled - count;
      if (address === mesh.membership.address) ownFactor = levelled / count;
    }
    return (ownFactor * shardCount) / total;
  }

  #fairShareOf(address: string): number {
    const { directory, shardCount } = this.#context;
    const weight = directory.weightOf(address);
    // A holder that takes no work has no weight, but it still serves the shards that it has not handed over.
    if (weight === 0) return shardCount / Math.max(1, directory.candidates.size);
    let totalWeight = 0;
    for (const each of directory.candidates.keys()) totalWeight += directory.weightOf(each);
    return (shardCount * weight) / totalWeight;
  }
}
