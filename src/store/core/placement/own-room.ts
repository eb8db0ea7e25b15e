// How many copies of a store this member has room for. A shortage alone moves no whole copy, so without this
// number a member that is short of memory would keep its copies, and refuse their writes.
//
// Invariant: a bound falls at once, and rises at most once a minute, so that copies do not swing back and forth.

import type { StoreContext } from "../cluster/store-context.js";
import { HARMLESS_BYTES } from "../memory/memory-guard.js";
import type { Room } from "../model/holder-notice.js";
import { NO_NOTICE } from "../model/holder-notice.js";
import { QUIET_MS } from "./balance-clock.js";

/** Copies move before the limit is reached, because they go on growing meanwhile. */
const USABLE_SHARE = 0.9;

type Context = Pick<StoreContext, "shardCount" | "rules" | "shortage">;

/** The room of one store at this member. */
export class OwnRoom {
  /** The size of the store, judged by the copies that this member has, or had last. */
  storeBytes = 0;
  readonly #context: Context;
  #room = NO_NOTICE.room;
  #mayRiseAtMs = 0;

  constructor(context: Context) {
    this.#context = context;
  }

  /** Takes the sizes of the member's whole copies. */
  measure(sizes: readonly number[], now: number): Room {
    const { shardCount, rules, shortage } = this.#context;
    const { roomBytes } = shortage.allowance;
    const ownBytes = sizes.reduce((sum, size) => sum + size, 0);
    if (sizes.length > 0) this.storeBytes = (shardCount * ownBytes) / sizes.length;
    const countIn = (bytes: number): number =>
      Math.floor((USABLE_SHARE * bytes * shardCount) / this.storeBytes);
    // The guard leaves that much even to a process that has no memory.
    const inMemory = roomBytes > HARMLESS_BYTES ? countIn(roomBytes) : 0;
    const fitsMemory = this.storeBytes <= USABLE_SHARE * roomBytes;
    // The copies that it lacks may be much smaller. Probation needs room for all, even in a full store.
    const fitsMaxBytes = ownBytes + (this.storeBytes - ownBytes) / 2 <= rules.maxBytes;
    const measured = {
      inMemory: fitsMemory ? Infinity : inMemory,
      inMaxBytes: fitsMaxBytes ? Infinity : countIn(rules.maxBytes),
    };
    const room = now < this.#mayRiseAtMs ? lesserOf(measured, this.#room) : measured;
    // The quiet minute passes only while the room stands still below the measured one.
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
