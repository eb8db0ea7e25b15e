// Estimates how many copies of a store's shards this member has capacity for. A memory shortage does not by itself make
// placement move a complete copy away. So without this estimate, a member that is low on memory would keep its copies
// and refuse writes to them.
//
// Invariant: the estimate drops immediately, but rises at most once a minute, so that copies do not move back and
// forth.

import type { StoreContext } from "../context/store-context.js";
import { HARMLESS_BYTES } from "../memory/memory-guard.js";
import type { Room } from "../model/holder-notice.js";
import { NO_NOTICE } from "../model/holder-notice.js";
import { QUIET_MS } from "./balance-clock.js";

/**
 * The fraction of a memory limit that copies may fill before they move to other members. They must move before the
 * limit is reached, because they keep growing during the move.
 */
const USABLE_SHARE = 0.9;
/** A store above this fraction of `maxBytes` counts as tight. */
const TIGHT_SHARE = 0.25;

type Context = Pick<StoreContext, "shardCount" | "rules" | "shortage">;

/** Estimates how many copies of one store's shards this member can keep. */
export class OwnRoom {
  /** The store's total size, extrapolated from the copies that this member has, or last had. */
  storeBytes = 0;
  readonly #context: Context;
  #room = NO_NOTICE.room;
  #mayRiseAtMs = 0;
  #hasCopies = false;

  constructor(context: Context) {
    this.#context = context;
  }

  /**
   * Whether a holder with very few or very many shards could exceed its memory budget, and so evict or refuse values. The
   * budget follows the number of shards, and ends at `maxBytes`.
   */
  get isTight(): boolean {
    return this.storeBytes > TIGHT_SHARE * this.#context.rules.maxBytes;
  }

  /** Whether this member's copies show that the store is not tight. */
  get isRoomy(): boolean {
    return this.#hasCopies && !this.isTight;
  }

  /** Updates the estimate from `sizes`, the sizes of this member's complete copies. */
  measure(sizes: readonly number[], now: number): Room {
    const { shardCount, rules, shortage } = this.#context;
    const { roomBytes } = shortage.allowance;
    const ownBytes = sizes.reduce((sum, size) => sum + size, 0);
    this.#hasCopies = sizes.length > 0;
    if (this.#hasCopies) this.storeBytes = (shardCount * ownBytes) / sizes.length;
    const countIn = (bytes: number): number =>
      Math.floor((USABLE_SHARE * bytes * shardCount) / this.storeBytes);
    // Treat a memory allowance of at most `HARMLESS_BYTES` as no capacity. A store is always allowed that many bytes,
    // even when the process has no free memory.
    const inMemory = roomBytes > HARMLESS_BYTES ? countIn(roomBytes) : 0;
    const fitsMemory = this.storeBytes <= USABLE_SHARE * roomBytes;
    // Decide whether the whole store fits in `maxBytes`. The shards that this member lacks count at half their
    // estimated size, because they may be much smaller. The estimate is optimistic on purpose: during a deploy in which
    // all other holders are new, this member must keep a copy of every shard, even if the store is full.
    const fitsMaxBytes = ownBytes + (this.storeBytes - ownBytes) / 2 <= rules.maxBytes;
    // A sole shard would be as large at any other member, so it would move back and forth while the store is full.
    const measured = {
      inMemory: fitsMemory ? Infinity : inMemory,
      inMaxBytes: fitsMaxBytes || shardCount === 1 ? Infinity : countIn(rules.maxBytes),
    };
    const room = now < this.#mayRiseAtMs ? lesserOf(measured, this.#room) : measured;
    // The capacity estimate may rise only after it has stayed unchanged and below the measured capacity for a minute.
    // In any other case, restart that one-minute delay.
    if (isSame(room, measured) || !isSame(room, this.#room)) this.#mayRiseAtMs = now + QUIET_MS;
    this.#room = room;
    return room;
  }
}

function lesserOf(a: Room, b: Room): Room {
  return {
    inMemory: Math.min(a.inMemory, b.inMemory),
    inMaxBytes: Math.min(a.inMaxBytes, b.inMaxBytes),
  };
}

function isSame(a: Room, b: Room): boolean {
  return a.inMemory === b.inMemory && a.inMaxBytes === b.inMaxBytes;
}
