// The copies that a member reads from its disk, before it lists them.

import type { Usage } from "../core/copy/copy.js";
import { Copy } from "../core/copy/copy.js";
import { HARMLESS_BYTES } from "../core/memory/memory-guard.js";
import type { ChangeLog } from "../core/model/change-log.js";

/** The copies of one store. */
export class LoadedCopies {
  readonly all = new Map<number, Copy>();
  readonly shardCount: number;
  #isRead = false;
  readonly #usage: Usage;
  #log: ChangeLog | undefined;

  constructor(usage: Usage, shardCount: number) {
    this.#usage = usage;
    this.shardCount = shardCount;
  }

  /** Throws, in words that follow a file's name, for a shard that the store does not have, or without memory. */
  of(shard: number): Copy {
    const { guard, recordBytes } = this.#usage;
    if (guard.isExhausted && recordBytes > HARMLESS_BYTES && !this.#isRead)
      throw new Error("does not fit into this process's memory");
    const known = this.all.get(shard);
    if (known !== undefined) return known;
    if (shard >= this.shardCount) throw new Error("has an unknown shard");
    const copy = new Copy(shard, this.#usage, this.#log);
    this.all.set(shard, copy);
    return copy;
  }

  /** The files have been read, so a lack of memory refuses no further copy. */
  onRead(): void {
    this.#isRead = true;
  }

  discard(shard: number): void {
    this.all.get(shard)?.discard();
    this.all.delete(shard);
  }

  logTo(log: ChangeLog): void {
    this.#log = log;
    for (const copy of this.all.values()) copy.logTo(log);
  }
}
