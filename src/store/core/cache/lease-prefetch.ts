// On a quiet site, near-cache leases expire between two pages, and a page would spend one round trip on each lease. So
// a peer's first call after a pause requests the recently used leases of all its stores, in parallel.
//
// Invariant: a prefetch only sends the request that a read would send. It neither extends a lease, nor counts as a use
// of the lease. Only a call starts a prefetch, so an idle peer sends nothing.

import type { Operation } from "../model/operation.js";

/** With shorter gaps between calls, the reads themselves renew their leases in time. */
const PAUSE_MS = 100;
/** A lease is prefetched for this long after a read last needed it. */
const RECENT_MS = 60_000;
/** A lease is prefetched at most this often without a read, because writes wait for every running lease. */
const MAX_UNUSED = 4;
/** A peer that uses more leases than this prefetches none, because one page would need only a few of them. */
const MAX_LEASES = 16;

interface UsedLease {
  readonly usedAtMs: number;
  unusedPrefetches: number;
  renewIfEnding(now: number): void;
}

/** Shared by all stores of one peer. */
export class LeasePrefetch {
  readonly #leases = new Set<UsedLease>();
  #calledAtMs = Number.NEGATIVE_INFINITY;

  add(lease: UsedLease): void {
    this.#leases.add(lease);
  }

  delete(lease: UsedLease): void {
    this.#leases.delete(lease);
  }

  onCall({ name }: Operation, now: number): void {
    // Session stores send their touches after the page has ended, so no read follows a touch.
    if (name === "touch") return;
    if (now - this.#calledAtMs > PAUSE_MS) this.#prefetch(now);
    this.#calledAtMs = now;
  }

  #prefetch(now: number): void {
    for (const lease of this.#leases) if (now - lease.usedAtMs >= RECENT_MS) this.delete(lease);
    if (this.#leases.size > MAX_LEASES) return;
    for (const lease of this.#leases) {
      lease.unusedPrefetches += 1;
      if (lease.unusedPrefetches <= MAX_UNUSED) lease.renewIfEnding(now);
    }
  }
}
