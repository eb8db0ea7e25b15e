// Divides a store's capacity between its holders. A holder's share follows the number of its shards. But a deploy can
// leave it so few shards that it would refuse one large value, although the store is empty. So while the store has
// room, the shares are levelled: each holder counts as serving at least half of its fair share.
//
// Invariant: levelling only moves capacity between holders. Their shares still add up to the number of shards.

import type { StoreContext } from "../context/store-context.js";
import { QUIET_MS } from "../placement/balance-clock.js";
import type { OwnRoom } from "../placement/own-room.js";

type Context = Pick<StoreContext, "mesh" | "directory" | "shardCount">;

/** Levelling at most halves a share, because it adds at most the number of shards to the total of all shares. */
export const LEAST_FACTOR = 0.5;

/** One holder's part of a store's capacity. */
export class BudgetShare {
  readonly #context: Context;
  readonly #room: OwnRoom;
  /** The factor by which levelling changes this holder's share. Undefined after a claim has changed. */
  #levelling: number | undefined;
  #levelledUntilMs = 0;
  #isLevelled = false;

  constructor(context: Context, room: OwnRoom) {
    this.#context = context;
    this.#room = room;
  }

  /** The factor by which this holder's share differs from the number of its open shards. */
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
   * A tight store does not begin levelling, because the holders with many shards need their whole shares. A store that
   * fills up while it is levelled stays so until it has rebalanced, for at most the length of the pause.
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
