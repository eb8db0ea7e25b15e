// How many copies of a store this member has room for.
//
// Invariant: a bound falls at once, and rises only after a quiet period, so that copies do not swing back and forth.

import { Relapses } from "../../../base/core/relapses.js";
import type { Room } from "../cluster/holder-notice.js";
import type { StoreContext } from "../cluster/store-context.js";
import { HARMLESS_BYTES } from "../memory/memory-guard.js";

/** Copies move before the limit is reached, because they go on growing meanwhile. */
const USABLE_SHARE = 0.9;
const NEARLY_FULL = 0.8;
const QUIET = { baseMs: 60_000, maxMs: 960_000 };

type Context = Pick<StoreContext, "shardCount" | "rules" | "shortage">;

/** The room of one store at this member. */
export class OwnRoom {
  /** The size of the store, judged by the copies that this member has, or had last. */
  storeBytes = 0;
  /** Its copies approach its `maxBytes`, so the balance cannot wait. */
  isNearlyFull = false;
  readonly #context: Context;
  readonly #inMemory = new Bound();
  readonly #inMaxBytes = new Bound();

  constructor(context: Context) {
    this.#context = context;
  }

  /** Takes the sizes of the member's whole copies. */
  measure(sizes: readonly number[], now: number): Room {
    const { shardCount, rules, shortage } = this.#context;
    const { roomBytes } = shortage.allowance;
    const ownBytes = sizes.reduce((sum, size) => sum + size, 0);
    if (sizes.length > 0) this.storeBytes = (shardCount * ownBytes) / sizes.length;
    this.isNearlyFull = ownBytes > NEARLY_FULL * rules.maxBytes;
    const countIn = (bytes: number): number =>
      Math.floor((USABLE_SHARE * bytes * shardCount) / this.storeBytes);
    // The guard leaves that much even to a process that has no memory.
    const inMemory = roomBytes > HARMLESS_BYTES ? countIn(roomBytes) : 0;
    const fitsMemory = this.storeBytes <= USABLE_SHARE * roomBytes;
    // The copies that it lacks may be much smaller. Probation needs room for all, even in a full store.
    const fitsMaxBytes = ownBytes + (this.storeBytes - ownBytes) / 2 <= rules.maxBytes;
    return {
      inMemory: this.#inMemory.follow(fitsMemory ? Infinity : inMemory, now),
      inMaxBytes: this.#inMaxBytes.follow(fitsMaxBytes ? Infinity : countIn(rules.maxBytes), now),
    };
  }
}

/** The quiet period doubles each time that the bound falls again soon after a rise. */
class Bound {
  #value = Infinity;
  #reachedAtMs = 0;
  readonly #relapses = new Relapses(QUIET);
  /** Undefined if it has fallen since. */
  #roseAtMs: number | undefined;

  follow(measured: number, now: number): number {
    if (measured > this.#value) {
      if (now < this.#reachedAtMs + this.#relapses.pauseMs) return this.#value;
      this.#roseAtMs = now;
    } else if (measured < this.#value && this.#roseAtMs !== undefined) {
      this.#relapses.onFault(now - this.#roseAtMs);
      this.#roseAtMs = undefined;
    }
    this.#value = measured;
    this.#reachedAtMs = now;
    return measured;
  }
}
