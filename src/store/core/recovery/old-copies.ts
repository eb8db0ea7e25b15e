// Tracks the shards that this holder keeps closed because it has only copies that may lack acknowledged writes. Such a
// copy would revive spent tokens and undo logouts. As with Galera's `safe_to_bootstrap`, only an operator may open it.

import { encodeFields } from "../../../base/core/json-fields.js";
import { shownStoreName } from "../../../base/core/store-names.js";
import type { StoreContext } from "../context/store-context.js";
import { OLD_COPIES_TABLE } from "../directory/store-directory.js";

type Context = Pick<StoreContext, "registry" | "directory" | "shardCount" | "report">;

/** Tells the operator how to open the shards that have only old copies. */
export function oldCopiesCure(store: string): string {
  const name = /^[\w./:-]+$/.test(store) ? shownStoreName(store) : "NAME";
  return `Start the members whose data directories have later copies. If those are gone for good, or if you have restored a backup, run: gossip store accept-old ${name} --join`;
}

/** The shards of one store that stay closed at this holder, because their copies are old. */
export class OldCopies {
  readonly #context: Context;
  readonly #closed = new Set<number>();
  #isReported = false;

  constructor(context: Context) {
    this.#context = context;
  }

  get count(): number {
    return this.#closed.size;
  }

  /** Publishes whether the shard is closed, so that the callers' errors can name the cause. */
  setClosed(shard: number, isClosed: boolean, now: number): void {
    if (this.#closed.has(shard) === isClosed) return;
    const { registry, directory } = this.#context;
    if (isClosed) this.#closed.add(shard);
    else this.#closed.delete(shard);
    if (this.count === 0) registry.delete(OLD_COPIES_TABLE, directory.name, now);
    else registry.set(OLD_COPIES_TABLE, directory.name, encodeFields([...this.#closed]), now);
  }

  /** Reports the closed shards, once for as long as some stay closed. */
  report(): void {
    const { directory, shardCount, report } = this.#context;
    const message = `${this.count} of its ${shardCount} shards stay closed at this member, because their copies may be old. ${oldCopiesCure(directory.name)}`;
    if (this.count > 0 && !this.#isReported) report("STATE_LOST", message);
    this.#isReported = this.count > 0;
  }
}
