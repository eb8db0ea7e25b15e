// Bounds the memory of one store at a holder. Only holders drop keys, and their backups follow them.
//
// Invariant: expired keys yield first, then older deletes, and then, if every holder evicts, the values that were
// used least recently. A store that refuses never drops a value.

import { keyHashOf } from "../../routing/core/owner-set.js";
import type { Copy } from "./copy.js";
import type { StoreContext } from "./store-context.js";
import type { Operation } from "./store-frames.js";
import { clockAt } from "./store-frames.js";
import type { OpenShard } from "./tombstones.js";
import { Tombstones } from "./tombstones.js";

/** Eviction frees a little more than is needed, so that it runs in batches. */
const EVICTED_SHARE = 0.01;

/** The room of one holder. */
export class MemoryBudget {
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
  readonly #open: ReadonlyMap<number, OpenShard>;
  /** The keys of an evicting store, the least recently used first. */
  readonly #recent = new Set<string>();
  readonly #tombstones: Tombstones;
  /** The deletes that did not count against the budget when it last ran out. */
  #reservedBytes = 0;

  constructor(context: StoreContext, open: ReadonlyMap<number, OpenShard>) {
    this.#context = context;
    this.#open = open;
    this.#tombstones = new Tombstones(context, (key) => this.#recent.delete(key));
  }

  /** The size of its values, over its share. Tombstones yield to them. */
  get fullness(): number {
    let bytes = 0;
    for (const { copy } of this.#open.values()) bytes += copy.records.bytesOf("value");
    return bytes === 0 ? 0 : Math.min(1, bytes / this.#maxBytes);
  }

  /** This holder's share. It leaves room for a member with far more copies than most, after another has died. */
  get #maxBytes(): number {
    const { rules, directory, shardCount } = this.#context;
    const usual = (2 * shardCount) / Math.max(1, directory.holders.size - 1);
    // A member's number of copies is about Poisson distributed, and the margin is two standard deviations.
    const most = Math.min(shardCount, usual + 2 * Math.sqrt(usual) + 1);
    return rules.maxBytes * Math.min(1, this.#open.size / most);
  }

  get #usedBytes(): number {
    return this.#context.usage.heldBytes - this.#reservedBytes;
  }

  admits(bytes: number, growth: number, now: number): boolean {
    const maxBytes = this.#maxBytes;
    const fits = (): boolean => this.#usedBytes + this.pendingBytes + growth <= maxBytes;
    if (this.mayEvict ? bytes <= maxBytes : growth <= 0 || fits()) return true;
    this.#dropTombstones(fits, now);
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
  onKeysAdded({ records }: Copy): void {
    if (this.#context.rules.whenFull === "evict")
      for (const key of records.valueKeys()) this.#recent.add(key);
  }

  onClosed({ records }: Copy): void {
    if (this.#recent.size > 0) for (const key of records.keys()) this.#recent.delete(key);
  }

  /** Forgets the tombstones that are no longer needed, and returns their number. */
  sweep(shard: OpenShard, now: number): number {
    this.#reservedBytes = 0;
    return this.#tombstones.sweep(shard, now);
  }

  /** Makes room if there is too little. */
  update(now: number): void {
    if (this.#usedBytes <= 0 || this.#usedBytes <= this.#maxBytes) return;
    const maxBytes = this.#maxBytes * (1 - EVICTED_SHARE);
    const fits = (): boolean => this.#usedBytes <= maxBytes;
    this.#dropTombstones(fits, now);
    if (this.mayEvict) this.#evict(maxBytes, now);
  }

  #dropTombstones(fits: () => boolean, now: number): void {
    const tombstones = this.#tombstones;
    const sum = (countOf: (shard: OpenShard) => number): number =>
      [...this.#open.values()].reduce((total, shard) => total + countOf(shard), 0);
    this.#reservedBytes = sum((shard) => tombstones.reservedBytesOf(shard, now));
    for (const shard of this.#open.values()) {
      if (fits()) return;
      shard.copy.records.expire(clockAt(now));
      tombstones.dropExpired(shard, now);
    }
    for (let dropped = 1; dropped > 0 && !fits(); )
      dropped = sum((shard) => tombstones.dropOlderDeletes(shard, now));
  }

  /** Shards that do not serve yet are left out with their share, so that the others do not pay for them. */
  #evict(maxBytes: number, now: number): void {
    const serving = new Map<number, OpenShard>();
    let limitBytes = maxBytes;
    for (const [index, shard] of this.#open) {
      if (this.#tombstones.mayForget(shard, now)) serving.set(index, shard);
      else limitBytes += Math.max(0, shard.copy.bytes - maxBytes / this.#open.size);
    }
    for (const key of this.#recent) {
      if (this.#usedBytes <= limitBytes || serving.size === 0) return;
      const index = keyHashOf(key) % this.#context.shardCount;
      const record = this.#open.get(index)?.copy.records.get(key);
      if (record?.kind === "value") {
        if (serving.get(index)?.jobs.forget(record) !== true) continue;
        this.evictions += 1;
      }
      this.#recent.delete(key);
    }
  }
}
