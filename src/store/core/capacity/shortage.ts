// Announces to other members how much memory one store may use at this member. The process's memory guard sets that
// limit. A backup that is low on memory cannot shrink its copies itself, because only a shard's holder evicts values
// and refuses writes. So it relies on the holders to act on this announcement.

import type { StoreContext, StoreRules } from "../context/store-context.js";
import type { Usage } from "../copy/copy.js";
import type { Shortage } from "../directory/store-directory.js";
import { encodeShortage, NO_SHORTAGE, SHORTAGES_TABLE } from "../directory/store-directory.js";
import type { Allowance, GuardedStore } from "../memory/memory-guard.js";
import { FULL_ALLOWANCE } from "../memory/memory-guard.js";

/** A change in the memory limit for each copy is announced only if it exceeds this fraction. */
const NOTABLE_CHANGE = 0.03;
/**
 * A member announces that its memory shortage has eased no sooner than this after its previous announcement. This keeps
 * a member that hovers at its memory limit from flooding the registry with updates.
 */
const RELIEF_MS = 500;
/**
 * After a memory shortage, a member keeps refusing new shard copies for at least this long. The delay prevents
 * flapping, because shards move each time the member starts or stops refusing.
 */
const NO_COPIES_MS = 15_000;
const REPORT_EVERY_MS = 600_000;

type Context = Pick<StoreContext, "registry" | "directory" | "guard" | "report">;

/**
 * Receives one store's memory allowance from the process's memory guard, and announces to the other members when the
 * store is short of memory.
 */
export class OwnShortage implements GuardedStore {
  allowance = FULL_ALLOWANCE;
  /**
   * Whether the store may evict values, which requires all holders to be set to evict. A holder that is set to refuse
   * writes may have data, such as sessions, that must not be evicted.
   */
  evicts = false;
  /** The setting that all holders allow. */
  whenFull: StoreRules["whenFull"] = "refuse";
  readonly #host: Context;
  readonly #usage: Usage;
  #seen: Allowance = FULL_ALLOWANCE;
  #announced = NO_SHORTAGE;
  #announcedAtMs = Number.NEGATIVE_INFINITY;
  #refusedCopiesAtMs = Number.NEGATIVE_INFINITY;
  #reportedAtMs = Number.NEGATIVE_INFINITY;

  constructor(host: Context, usage: Usage) {
    this.#host = host;
    this.#usage = usage;
    host.guard.stores.add(this);
  }

  get bytes(): number {
    return this.#usage.recordBytes;
  }

  get freeBytes(): number {
    return this.#usage.slabs.freeBytes;
  }

  get isAnnounced(): boolean {
    return this.#announced !== NO_SHORTAGE;
  }

  /**
   * True if the process's memory guard has changed how much memory this store may use since the last update. The cause
   * may be that another store has grown.
   */
  get hasNewAllowance(): boolean {
    return this.allowance !== this.#seen;
  }

  setWhenFull(whenFull: StoreRules["whenFull"]): void {
    this.whenFull = whenFull;
    // The program of an atomic store evicts by itself, because only it knows which records belong together.
    this.evicts = whenFull === "evict" && !this.#usage.isAtomic;
  }

  update(copyCount: number, now: number): void {
    if (!this.hasNewAllowance) return;
    const { maxBytes, refusesWrites, refusesCopies } = this.allowance;
    this.#seen = this.allowance;
    if (refusesCopies) this.#refusedCopiesAtMs = now;
    const shortage = {
      maxCopyBytes: Math.floor(maxBytes / Math.max(1, copyCount)),
      refusesWrites,
      refusesCopies: now < this.#refusedCopiesAtMs + NO_COPIES_MS,
    };
    const isRelief = now >= this.#announcedAtMs + RELIEF_MS && isWorse(this.#announced, shortage);
    if (isRelief || isWorse(shortage, this.#announced)) this.#announce(shortage, now);
    if (!(refusesWrites || refusesCopies) || now < this.#reportedAtMs + REPORT_EVERY_MS) return;
    this.#reportedAtMs = now;
    this.#host.report(
      "STORE_FULL",
      "this process is nearly out of memory, so it refuses new keys, and shards may stay without a backup. Give it more memory, or add members",
    );
  }

  #announce(shortage: Shortage, now: number): void {
    const { registry, directory } = this.#host;
    this.#announced = isWorse(shortage, NO_SHORTAGE) ? shortage : NO_SHORTAGE;
    this.#announcedAtMs = now;
    if (this.isAnnounced)
      registry.set(SHORTAGES_TABLE, directory.name, encodeShortage(shortage), now);
    else registry.delete(SHORTAGES_TABLE, directory.name, now);
  }
}

/**
 * Whether memory shortage `a` is stricter than `b` in any respect: a notably lower size limit, or refusing writes or
 * copies.
 */
function isWorse(a: Shortage, b: Shortage): boolean {
  return (
    a.maxCopyBytes < (1 - NOTABLE_CHANGE) * b.maxCopyBytes ||
    (a.refusesWrites && !b.refusesWrites) ||
    (a.refusesCopies && !b.refusesCopies)
  );
}
