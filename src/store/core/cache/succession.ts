// A shard that was taken from a blocked holder is open at two members. The fence stops the old holder's writes, and
// this stops its reads.
//
// Invariant: the successor serves only once the old claim has gone, or one lease after all other members have seen its
// own. From then on none of them gives the old holder a lease.

import type { StoreContext } from "../cluster/store-context.js";
import { LEASE_WAIT_MS } from "./leases.js";

/** The shards of one store that are open twice. */
export class Succession {
  readonly #context: StoreContext;
  readonly #onEnded: (shard: number) => void;
  /** By shard: the members at which it is open although another is its holder. */
  readonly #replaced = new Map<number, string[]>();
  /** By shard that this member has taken. */
  readonly #waits = new Map<number, { endsAtMs: number; cancel(): void }>();

  constructor(context: StoreContext, onEnded: (shard: number) => void) {
    this.#context = context;
    this.#onEnded = onEnded;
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
    };
    const wait = { endsAtMs: Infinity, cancel: this.#context.confirm(onConfirmed, now) };
    this.#waits.set(shard, wait);
  }

  nextAtMs(): number {
    if (this.#waits.size === 0) return Infinity;
    return Math.min(...Array.from(this.#waits.values(), ({ endsAtMs }) => endsAtMs));
  }

  onTimeout(now: number): void {
    for (const [shard, { endsAtMs }] of this.#waits) if (now >= endsAtMs) this.#end(shard);
  }

  #end(shard: number): void {
    this.#waits.get(shard)?.cancel();
    if (this.#waits.delete(shard)) this.#onEnded(shard);
  }
}
