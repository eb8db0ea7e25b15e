// Counts and reports what a holder could not recover.
//
// Invariant: a shard that opens empty although this member has seen a whole copy of it is reported.

import type { StoreContext } from "../cluster/store-context.js";
import { stampAt } from "../cluster/store-context.js";
import type { Copy } from "../copy/copy.js";

type Context = Pick<StoreContext, "mesh" | "directory" | "shardCount" | "report" | "missing">;

/** The losses at one holder. */
export class Losses {
  /** The shards that opened empty here although they had had a whole copy. */
  shards = 0;
  readonly #context: Context;
  /** The shards of which this member has seen a whole copy. */
  readonly #existing = new Set<number>();
  #unreported = { shards: 0, keys: 0, unsure: 0 };

  constructor(context: Context) {
    this.#context = context;
    for (let shard = 0; shard < context.shardCount; shard += 1) this.onCopiesChanged(shard);
  }

  onCopiesChanged(shard: number): void {
    if (this.#existing.has(shard)) return;
    const copies = [...this.#context.directory.copiesOf(shard).values()];
    if (copies.some(({ state }) => state !== "partial")) this.#existing.add(shard);
  }

  beginEmpty(copy: Copy, now: number): void {
    const wasLost = this.#existing.has(copy.shard);
    copy.raiseStamp(stampAt(this.#context, now));
    copy.versions.beginEmpty(copy.highestStamp, wasLost);
    copy.logSummary();
    if (!wasLost) return;
    this.shards += 1;
    this.#unreported.shards += 1;
  }

  /** The shard serves although members with a journal have not returned. Their copies count as missing. */
  onUnsure(shard: number, now: number): void {
    this.#existing.add(shard);
    this.#unreported.unsure += 1;
    this.#context.missing.onFailed("a journal", now);
  }

  onKeysDoubted(count: number): void {
    this.#unreported.keys += count;
  }

  /** Reports the losses since the last call, together. */
  report(): void {
    const { report, shardCount } = this.#context;
    const { shards, keys, unsure } = this.#unreported;
    this.#unreported = { shards: 0, keys: 0, unsure: 0 };
    if (shards > 0)
      report(
        "STATE_LOST",
        `${shards} of its ${shardCount} shards opened empty at this member, because all members with a copy have failed or cannot be reached. Their keys are lost, unless one of those members returns with them`,
      );
    if (unsure > 0)
      report(
        "STATE_LOST",
        `${unsure} of its ${shardCount} shards opened at this member although members with a journal have not returned, so keys may be missing or old. Start those members with their data directories, and raise recoveryMs if they need longer`,
      );
    if (keys > 0)
      report(
        "STATE_LOST",
        `${keys} keys were dropped after a long split, because the other side may have deleted them and had no room or time left to remember. Heal splits within a day, and keep the store from filling up`,
      );
  }
}
