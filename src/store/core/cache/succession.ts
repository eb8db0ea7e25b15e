// A shard that was taken from a blocked holder, or from one that was declared failed but still runs, is open at two
// members. The fence stops the old holder's writes, and this stops its reads.
//
// Invariant: the successor serves only once the old holder has closed the shard or has crashed, or one lease after all
// other members have seen its own claim. From then on none of them gives the old holder a lease.

import type { StoreContext } from "../cluster/store-context.js";
import { LEASE_WAIT_MS } from "./leases.js";

/** After this long, all members know of a failure, and the leases that they gave before have ended. */
const FAILURE_SPREAD_MS = 3_000;

type Context = Pick<
  StoreContext,
  "mesh" | "checkCrash" | "directory" | "shardCount" | "confirm" | "timers"
>;

/** The shards of one store that are open twice. */
export class Succession {
  readonly #context: Context;
  readonly #onEnded: (shard: number) => void;
  /** By shard: the members at which it is open although another is its holder. */
  readonly #replaced = new Map<number, string[]>();
  /** By shard: the members that list it as open. */
  readonly #openAt = new Map<number, string[]>();
  /** By shard and address: when a member at which it was open failed, unless that is known to have crashed. */
  readonly #failures = new Map<number, Map<string, number>>();
  /** By shard that this member has taken. */
  readonly #waits = new Map<number, { endsAtMs: number; cancel(): void }>();

  constructor(context: Context, onEnded: (shard: number) => void) {
    this.#context = context;
    this.#onEnded = onEnded;
    context.timers.on("succession", (now) => this.#onTimeout(now));
    for (let shard = 0; shard < context.shardCount; shard += 1) this.#readClaims(shard);
  }

  /** A failed member's claims are not listed, so it may have been replaced anywhere. */
  mayBeReplaced(address: string): boolean {
    for (const addresses of this.#replaced.values()) if (addresses.includes(address)) return true;
    return !this.#context.directory.candidates.has(address);
  }

  isWaiting(shard: number): boolean {
    return this.#waits.size > 0 && this.#waits.has(shard);
  }

  onClaimChanged(shard: number, now: number): void {
    const { mesh, directory, checkCrash } = this.#context;
    const claims = directory.claimsOf(shard);
    const failures = this.#failures.get(shard) ?? new Map<string, number>();
    for (const address of this.#openAt.get(shard) ?? []) {
      const hasFailed = !claims.has(address) && mesh.membership.statusOf(address) === "failed";
      if (hasFailed && !checkCrash(address, now))
        this.#failures.set(shard, failures.set(address, now));
    }
    for (const [address, atMs] of failures)
      if (claims.has(address) || now >= atMs + FAILURE_SPREAD_MS) failures.delete(address);
    this.#readClaims(shard);
    if (!this.#hasRival(shard)) this.#end(shard);
  }

  onCrashed(address: string): void {
    for (const [shard, failures] of this.#failures)
      if (failures.delete(address) && !this.#hasRival(shard)) this.#end(shard);
  }

  onOpened(shard: number, now: number): void {
    this.#end(shard);
    if (!this.#hasRival(shard)) return;
    const onConfirmed = (confirmedAtMs: number): void => {
      wait.endsAtMs = confirmedAtMs + LEASE_WAIT_MS;
      this.#context.timers.setIfEarlier("succession", wait.endsAtMs);
    };
    const wait = { endsAtMs: Infinity, cancel: this.#context.confirm(onConfirmed, now) };
    this.#waits.set(shard, wait);
  }

  #readClaims(shard: number): void {
    const { directory } = this.#context;
    const claims = [...directory.claimsOf(shard)];
    const openAt = claims.flatMap(([address, { state }]) => (state === "open" ? address : []));
    this.#openAt.set(shard, openAt);
    const replaced = directory.replacedHoldersOf(shard);
    if (replaced.length > 0) this.#replaced.set(shard, replaced);
    else this.#replaced.delete(shard);
  }

  #hasRival(shard: number): boolean {
    return this.#replaced.has(shard) || (this.#failures.get(shard)?.size ?? 0) > 0;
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
