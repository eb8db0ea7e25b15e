// Bounds the memory of one store at a holder. Only holders drop keys, and their backups follow them.

import { keyHashOf } from "../../routing/core/owner-set.js";
import type { Copy } from "./copy.js";
import type { StoreContext } from "./store-context.js";
import type { Operation, StoreRecord } from "./store-frames.js";
import { clockAt } from "./store-frames.js";

/** Eviction frees a little more than is needed, so that it runs in batches. */
const EVICTED_SHARE = 0.01;

/** A shard that is open here. */
export interface RoomyShard {
  readonly copy: Copy;
  readonly jobs: {
    passOn(forgotten: readonly StoreRecord[]): void;
    isBeingWritten(key: string): boolean;
  };
}

/** The room of one holder. */
export class Room {
  /** The calls that wait at this holder. */
  queuedBytes = 0;
  /** The writes that wait for their backups. */
  pendingBytes = 0;
  evictions = 0;
  /** The writes that were refused for lack of room. */
  refusals = 0;
  /** Whether all holders evict. One that has been told to refuse may have sessions to keep. */
  mayEvict = false;
  readonly #context: StoreContext;
  readonly #open: ReadonlyMap<number, RoomyShard>;
  /** The keys of an evicting store, the least recently used first. */
  readonly #recent = new Set<string>();

  constructor(context: StoreContext, open: ReadonlyMap<number, RoomyShard>) {
    this.#context = context;
    this.#open = open;
  }

  /** This holder's share. It leaves room for a member with far more copies than most, after another has died. */
  get #maxBytes(): number {
    const { rules, directory, shardCount } = this.#context;
    const usual = (2 * shardCount) / Math.max(1, directory.holders.size - 1);
    const most = Math.min(shardCount, usual + 2 * Math.sqrt(usual) + 1);
    return rules.maxBytes * Math.min(1, this.#open.size / most);
  }

  admits(bytes: number, growth: number, now: number): boolean {
    const { usage } = this.#context;
    const maxBytes = this.#maxBytes;
    const fits = (): boolean => usage.held + this.pendingBytes + growth <= maxBytes;
    if (this.mayEvict ? bytes <= maxBytes : growth <= 0 || fits()) return true;
    this.#forgetDeleted(fits, now);
    if (fits()) return true;
    this.refusals += 1;
    return false;
  }

  onUsed({ name, key }: Operation): void {
    if (this.#context.rules.whenFull !== "evict" || name === "keys" || name === "clear") return;
    this.#recent.delete(key);
    if (name !== "delete") this.#recent.add(key);
  }

  /** Takes in the keys of a copy that has opened here, or has been merged into. */
  onKeysAdded(copy: Copy): void {
    if (this.#context.rules.whenFull === "evict")
      for (const key of copy.keys()) this.#recent.add(key);
  }

  onKeysGone(keys: Iterable<string>): void {
    if (this.#recent.size > 0) for (const key of keys) this.#recent.delete(key);
  }

  /** Frees expired values, and forgets the tombstones that end until that time. */
  sweep({ copy, jobs }: RoomyShard, clockMs: number, untilMs: number): void {
    const forgotten = copy.sweep(clockMs, untilMs);
    this.onKeysGone(forgotten.map(({ key }) => key));
    jobs.passOn(forgotten);
  }

  /** Makes room if there is too little. */
  update(now: number): void {
    const { usage, shardCount } = this.#context;
    if (usage.held === 0 || usage.held <= this.#maxBytes) return;
    const maxBytes = this.#maxBytes * (1 - EVICTED_SHARE);
    const fits = (): boolean => usage.held <= maxBytes;
    this.#forgetDeleted(fits, now);
    if (!this.mayEvict) return;
    for (const key of this.#recent) {
      if (fits()) return;
      const shard = this.#open.get(keyHashOf(key) % shardCount);
      if (shard?.jobs.isBeingWritten(key) === true) continue;
      const record = shard?.copy.get(key, clockAt(now));
      this.#recent.delete(key);
      if (shard === undefined || record === undefined) continue;
      shard.jobs.passOn([shard.copy.forget(record)]);
      this.evictions += 1;
    }
  }

  /** Tombstones matter only after a split, so they yield to values. */
  #forgetDeleted(fits: () => boolean, now: number): void {
    const clockMs = clockAt(now);
    for (const shard of this.#open.values()) {
      if (fits()) return;
      if (shard.copy.isDue(clockMs, Infinity)) this.sweep(shard, clockMs, Infinity);
    }
  }
}
