// Announces to other members how much memory one store may use at this member, as set by the process's memory guard.
// Only holders evict values and refuse writes, so a backup that is low on memory depends on its holders to shrink its
// copies.

import type { Usage } from "../copy/copy.js";
import type { Allowance, GuardedStore } from "../memory/memory-guard.js";
import { FULL_ALLOWANCE } from "../memory/memory-guard.js";
import type { StoreContext } from "./store-context.js";
import type { Shortage } from "./store-directory.js";
import { encodeShortage, NO_SHORTAGE, SHORTAGES_TABLE } from "./store-directory.js";

/** A change in the memory limit for each copy is announced only if it exceeds this fraction. */
const NOTABLE_CHANGE = 0.03;
/**
 * The minimum time between the previous announcement and an announcement that the memory shortage has eased. It keeps a
 * member at its memory limit from flooding the registry.
 */
const RELIEF_MS = 500;
/**
 * A member that was short of memory keeps refusing new copies for at least this long, because shards move each time it
 * starts or stops refusing.
 */
const NO_COPIES_MS = 15_000;
const REPORT_EVERY_MS = 600_000;

type Context = Pick<StoreContext, "registry" | "directory" | "guard" | "report">;

/** Connects one store to the memory guard, and announces the store's memory shortage. */
export class OwnShortage implements GuardedStore {
  allowance = FULL_ALLOWANCE;
  /**
   * Whether the store may evict values, which requires all holders to be set to evict. A holder that is set to refuse
   * writes may have data, such as sessions, that must not be evicted.
   */
  evicts = false;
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
   * True if the memory guard has changed this store's memory allowance since the last update, possibly because another
   * store has grown.
   */
  get hasNewAllowance(): boolean {
    return this.allowance !== this.#seen;
  }

  setEvicting(evicts: boolean): void {
    this.evicts = evicts;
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
