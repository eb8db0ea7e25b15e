// Tracks the holders of a store that have failed, and may return with old copies or with writes of their own. A holder
// and a backup exchange this list whenever the holder takes control of the backup's copy, so the list survives a
// rolling deploy.
//
// Invariant: a failed holder counts as missing until it has been back for a few seconds, or until thirty days have
// passed. At most `MAX_MISSING` holders are remembered.

import type { MissingHolder } from "../model/store-frames.js";
import type { StoreDirectory } from "./store-directory.js";

export const DAY_MS = 86_400_000;
const REMEMBERED_MS = 30 * DAY_MS;
/**
 * The maximum number of failed holders that are remembered as missing. Beyond it, the longest-missing holder is
 * forgotten.
 */
export const MAX_MISSING = 16;
/**
 * How long a failed holder still counts as missing after it has come back. After a split heals, this allows time to
 * learn of all the shard copies on the other side through the registry.
 */
const RETURN_MS = 5_000;

interface Absence {
  readonly sinceMs: number;
  backAtMs: number;
}

/**
 * Tracks the holders of one store that have failed, and that may still return with old copies or with writes of their
 * own.
 */
export class MissingHolders {
  readonly #directory: Pick<StoreDirectory, "holders">;
  readonly #absences = new Map<MissingHolder["address"], Absence>();

  constructor(directory: Pick<StoreDirectory, "holders">) {
    this.#directory = directory;
  }

  /** The time since a holder last went missing, or Infinity if no holder is missing. */
  latestForMs(now: number): number {
    let latestMs = Number.NEGATIVE_INFINITY;
    for (const { sinceMs } of this.#absences.values()) latestMs = Math.max(latestMs, sinceMs);
    return now - latestMs;
  }

  list(now: number): MissingHolder[] {
    return [...this.#absences]
      .filter(([address]) => !this.#isBack(address))
      .map(([address, { sinceMs }]) => ({ address, missingForMs: Math.ceil(now - sinceMs) }));
  }

  /** Records that a shard has started to serve although an absent member's journal may have a newer copy. */
  onJournalAbsent(now: number): void {
    this.onFailed(undefined, now);
  }

  onFailed(address: MissingHolder["address"], sinceMs: number): void {
    this.#absences.set(address, { sinceMs, backAtMs: Infinity });
    if (this.#absences.size <= MAX_MISSING) return;
    const [oldest] = [...this.#absences].reduce((a, b) => (a[1].sinceMs <= b[1].sinceMs ? a : b));
    this.#absences.delete(oldest);
  }

  onReported(missing: readonly MissingHolder[], now: number): void {
    for (const { address, missingForMs } of missing)
      if (!this.#absences.has(address)) this.onFailed(address, now - missingForMs);
  }

  /** Forgets holders that have returned, and holders that have been missing for thirty days. */
  prune(now: number): void {
    for (const [address, absence] of this.#absences) {
      absence.backAtMs = this.#isBack(address) ? Math.min(absence.backAtMs, now) : Infinity;
      if (now - absence.backAtMs >= RETURN_MS || now - absence.sinceMs >= REMEMBERED_MS)
        this.#absences.delete(address);
    }
  }

  #isBack(address: MissingHolder["address"]): boolean {
    return address !== undefined && this.#directory.holders.has(address);
  }
}
