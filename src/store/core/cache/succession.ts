// A shard that was taken from a blocked holder is open at two members. The fence stops the old holder's writes, and
// this stops its reads.
//
// Invariant: the successor serves only once the old claim has gone, or one lease after all other members have seen its
// own. From then on none of them gives the old holder a lease.

import type { StoreContext } from "../cluster/store-context.js";
import { LEASE_WAIT_MS } from "./leases.js";

type Context = Pick<StoreContext, "directory" | "shardCount" | "confirm" | "timers">;

/** The shards of one store that are open twice. */
export class Succession {
  readonly #context: Context;
  readonly #onEnded: (shard: number) => void;
  /** By shard: the members at which it is open although another is its holder. */
  readonly #replaced = new Map<number, string[]>();
  /** By shard that this member has taken. */
  readonly #waits = new Map<number, { endsAtMs: number; cancel(): void }>();

  constructor(context: Context, onEnded: (shard: number) => void) {
    this.#context = context;
    this.#onEnded = onEnded;
    context.timers.on("succession", (now) => this.#onTimeout(now));
    for (let shard = 0; shard < context.shardCount; shard += 1) this.onClaimChanged(shard);
  }

  isReplaced(address: string): boolean {
    for (const addresses of this.#replaced.values()) if (addresses.includes(address)) return true;
    return false;
  }

  isWaiting(shard: number): boolean {
    return this.#waits.size > 0 && this.#waits.has(shard);
  }

  onClaimChanged(shard: number): void {
    const replaced = this.#context.directory.replacedHoldersOf(shard);
    if (replaced.length > 0) return void this.#replaced.set(shard, replaced);
    this.#replaced.delete(shard);
    this.#end(shard);
  }

  onOpened(shard: number, now: number): void {
    this.#end(shard);
    if (!this.#replaced.has(shard)) return;
    const onConfirmed = (confirmedAtMs: number): void => {
      wait.endsAtMs = confirmedAtMs + LEASE_WAIT_MS;
      this.#context.timers.setIfEarlier("succession", wait.endsAtMs);
    };
    const wait = { endsAtMs: Infinity, cancel: this.#context.confirm(onConfirmed, now) };
    this.#waits.set(shard, wait);
  }

  #onTimeout(now: number): void {
    for (const [shard, { endsAtMs }] of this.#waits) {
      if (now >= endsAtMs) this.#end(shard);
      else this.#context.timers.setIfEarlier("succession", endsAtMs);
    }
  }

  #end(shard: number): void {
    this.#waits.get(shard)?.cancel();
    if (this.#waits.delete(shard)) this.#onEnded(shard);
  }
}
