// Holds the copies that a member reads from its disk, until it lists them in the registry.

import { mergeInto } from "../core/backup/local-copies.js";
import type { Usage } from "../core/copy/copy.js";
import { Copy } from "../core/copy/copy.js";
import { HARMLESS_BYTES } from "../core/memory/memory-guard.js";
import type { ChangeLog } from "../core/model/change-log.js";
import { shift } from "../core/model/store-frames.js";

/** The shard copies of one store that were loaded from disk. */
export class LoadedCopies {
  readonly all = new Map<number, Copy>();
  readonly shardCount: number;
  /**
   * The outdated copies, by shard. A copy is outdated if later changes to it are missing from the journal. Each is kept
   * until a complete copy replaces it.
   */
  readonly #old = new Map<number, Copy>();
  readonly #usage: Usage;
  #log: ChangeLog | undefined;

  constructor(usage: Usage, shardCount: number) {
    this.#usage = usage;
    this.shardCount = shardCount;
  }

  /**
   * Returns the shard's copy, and creates it if necessary. Throws if the shard is unknown or memory is exhausted. The
   * error message is a predicate, such as "has an unknown shard", which the caller appends to a file's name.
   */
  of(shard: number): Copy {
    const { guard, recordBytes } = this.#usage;
    if (guard.isExhausted && recordBytes > HARMLESS_BYTES)
      throw new Error("does not fit into this process's memory");
    const known = this.all.get(shard);
    if (known !== undefined) return known;
    if (shard >= this.shardCount) throw new Error("has an unknown shard");
    const copy = new Copy(shard, this.#usage, this.#log);
    this.all.set(shard, copy);
    return copy;
  }

  discard(shard: number): void {
    this.all.get(shard)?.discard();
    this.all.delete(shard);
  }

  /** Marks the shard's copy as outdated, and sets it aside. Later changes to the shard start a new copy. */
  setAsOld(shard: number, now: number): void {
    const [old, copy] = [this.#old.get(shard), this.all.get(shard)];
    if (copy === undefined) return;
    this.all.delete(shard);
    copy.versions.markOld();
    if (old === undefined) return void this.#old.set(shard, copy);
    copy.onLoaded();
    mergeInto(old, copy, now);
  }

  /** Discards a shard's outdated copy, or all outdated copies if no shard is given. */
  dropOld(shard?: number): void {
    for (const each of shard === undefined ? this.#old.keys() : [shard]) {
      this.#old.get(each)?.discard();
      this.#old.delete(each);
    }
  }

  /**
   * Restores the outdated shard copies that `setAsOld` set aside, and merges into each the changes that were loaded
   * after it. Returns true if there were any such copies.
   */
  reviveOld(now: number): boolean {
    const hasOld = this.#old.size > 0;
    for (const [shard, old] of this.#old) {
      this.setAsOld(shard, now);
      this.all.set(shard, old);
    }
    this.#old.clear();
    return hasOld;
  }

  shiftExpiries(byMs: number): void {
    for (const copy of this.all.values()) {
      for (const key of copy.records.keys()) {
        const record = copy.records.get(key);
        if (record === undefined) continue;
        shift(record, byMs);
        copy.put(record);
      }
    }
  }

  logTo(log: ChangeLog): void {
    this.#log = log;
    for (const copy of this.all.values()) copy.logTo(log);
  }
}
