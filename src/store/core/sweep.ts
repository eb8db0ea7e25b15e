// Frees what has expired. Every member that keeps a copy does that, whether or not it holds the store.

import type { LocalCopies, LocalCopy } from "./backup/local-copies.js";
import type { StoreContext } from "./cluster/store-context.js";
import type { Holder } from "./holder/holder.js";
import { clockAt } from "./model/store-frames.js";

const PERIOD_MS = 1_000;
/** One sweep looks at about this many records. If more are due, the next follows sooner. */
const SWEPT_RECORDS = 20_000;

type Context = Pick<StoreContext, "shardCount" | "timers" | "stamps">;

/** The sweeps of one store. */
export class Sweep {
  readonly #context: Context;
  readonly #copies: LocalCopies;
  #lastShard = 0;

  constructor(context: Context, copies: LocalCopies) {
    this.#context = context;
    this.#copies = copies;
  }

  schedule(now: number, delayMs = PERIOD_MS): void {
    this.#context.timers.setIfEarlier("sweep", now + delayMs);
  }

  run(holder: Holder | undefined, now: number): void {
    const { shardCount, stamps } = this.#context;
    let swept = 0;
    holder?.onSweep(now);
    for (let left = shardCount; left > 0 && swept < SWEPT_RECORDS; left -= 1) {
      this.#lastShard = (this.#lastShard + 1) % shardCount;
      const local = this.#copies.all.get(this.#lastShard);
      if (local === undefined) continue;
      stamps.see(local.copy.highestStamp, now);
      local.copy.receipts.dropIdle(now);
      swept += local.copy.records.expire(local.copy.expiryClock(clockAt(now)));
      swept += holder ? holder.sweepShard(this.#lastShard, now) : forgetExpired(local, now);
    }
    if (swept >= SWEPT_RECORDS) this.schedule(now, PERIOD_MS / 10);
  }
}

/** Until a holder adopts an inherited copy, its keeper drops the old tombstones of expired keys. Returns their number. */
function forgetExpired({ copy, channel }: LocalCopy, now: number): number {
  if (channel?.isOver === false) return 0;
  const { size } = copy.records;
  for (const record of copy.records.all("expired")) {
    if (record.expiresAtMs > clockAt(now)) break;
    copy.forget(record);
  }
  return size - copy.records.size;
}
