// Periodically frees expired values, stored write results and tombstones. Every member that keeps a copy does this,
// whether or not it holds the store.

import { nextTickMs } from "../../base/core/timing/ticks.js";
import type { LocalCopies, LocalCopy } from "./backup/local-copies.js";
import type { StoreContext } from "./context/store-context.js";
import type { Holder } from "./holder/holder.js";
import { clockAt } from "./model/store-frames.js";

const PERIOD_MS = 1_000;
/** One run of the periodic cleanup scans about this many records. If more are due, the next run starts sooner. */
const SWEPT_RECORDS = 5_000;

type Context = Pick<StoreContext, "shardCount" | "timers" | "stamps">;

/** Runs the periodic cleanup of one store, which frees expired values, stored write results and tombstones. */
export class Sweep {
  readonly #context: Context;
  readonly #copies: LocalCopies;
  /**
   * The number of steps that the periodic cleanup has taken, which determines the shard that it visits next. Each shard
   * takes two steps: one expires its values, and the next drops its tombstones.
   */
  #steps = 0;

  constructor(context: Context, copies: LocalCopies) {
    this.#context = context;
    this.#copies = copies;
  }

  schedule(now: number): void {
    this.#context.timers.setIfEarlier("sweep", nextTickMs(now, PERIOD_MS));
  }

  run(holder: Holder | undefined, now: number): void {
    const { shardCount, timers } = this.#context;
    let swept = 0;
    holder?.onSweep(now);
    for (let left = 2 * shardCount; left > 0 && swept < SWEPT_RECORDS; left -= 1) {
      const step = this.#steps++;
      const local = this.#copies.all.get(Math.floor(step / 2) % shardCount);
      if (local === undefined) continue;
      if (step % 2 === 0) swept += this.#expire(local, now);
      else swept += holder ? holder.sweepShard(local.copy.shard, now) : forgetExpired(local, now);
    }
    if (swept >= SWEPT_RECORDS) timers.setIfEarlier("sweep", now + PERIOD_MS / 40);
  }

  #expire({ copy }: LocalCopy, now: number): number {
    this.#context.stamps.see(copy.highestStamp, now);
    copy.receipts.dropIdle(now);
    return copy.records.expire(copy.expiryClock(clockAt(now)));
  }
}

/**
 * Drops the old tombstones of expired keys from a backup copy whose holder is gone. Does nothing if a new holder has
 * taken control of the copy. Returns the number of dropped tombstones.
 */
function forgetExpired({ copy, channel }: LocalCopy, now: number): number {
  if (channel?.isOver === false) return 0;
  const { size } = copy.records;
  for (const record of copy.records.all("expired")) {
    if (record.expiresAtMs > clockAt(now)) break;
    copy.forget(record);
  }
  return size - copy.records.size;
}
