// Remembers recently dead process instances, even after their tombstones are evicted, so that rumors still in flight
// cannot revive them. Otherwise, when more members leave at once than the tombstone limit allows, their "live" and
// "left" rumors would chase each other through the cluster indefinitely.

import type { MemberRecord } from "./member-record.js";
import { type InstanceCounters, isLaterIncarnation } from "./merge.js";

interface DeadInstance {
  readonly record: MemberRecord;
  readonly untilMs: number;
}

/** Briefly remembers the last dead process instance at each address. */
export class RecentlyDead {
  readonly #lastingMs: number;
  readonly #limit: number;
  /** The last dead process at each address, ordered by time of death. */
  readonly #boots = new Map<string, DeadInstance>();

  constructor(lastingMs: number, limit: number) {
    this.#lastingMs = lastingMs;
    this.#limit = limit;
  }

  add(record: MemberRecord, now: number): void {
    const { address } = record;
    this.#boots.delete(address);
    this.#boots.set(address, { record, untilMs: now + this.#lastingMs });
    if (this.#boots.size > this.#limit) this.#deleteFirst();
  }

  /** The tombstone of the last process instance at this address. */
  get(address: string): MemberRecord | undefined {
    return this.#boots.get(address)?.record;
  }

  /**
   * True if the record `boot` is stale: its generation and incarnation are no later than those in the tombstone for its
   * address.
   */
  isBeforeEnd(boot: InstanceCounters & { readonly address: string }): boolean {
    const dead = this.get(boot.address);
    return dead !== undefined && !isLaterIncarnation(boot, dead);
  }

  /** Forgets expired entries. */
  forgetDue(now: number): void {
    for (const { untilMs } of this.#boots.values()) {
      if (untilMs > now) return;
      this.#deleteFirst();
    }
  }

  #deleteFirst(): void {
    const first = this.#boots.keys().next().value;
    if (first !== undefined) this.#boots.delete(first);
  }
}
