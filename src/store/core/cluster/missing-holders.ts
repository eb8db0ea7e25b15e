// The holders of a store that have failed, and may return with copies or with writes of their own. Members tell each
// other with each adoption, so the knowledge outlasts a deploy.
//
// Invariant: a holder that has failed counts as missing until it has been back for a while, or for thirty days.

import type { MissingHolder } from "../model/store-frames.js";
import type { StoreDirectory } from "./store-directory.js";

export const DAY_MS = 86_400_000;
const REMEMBERED_MS = 30 * DAY_MS;
/** Only the latest ones are remembered. */
export const MAX_MISSING = 16;
/** After a split, the listings of the other side arrive within this time of each other. */
const RETURN_MS = 5_000;

interface Absence {
  readonly sinceMs: number;
  backAtMs: number;
}

/** The missing holders of one store, as one member knows them. */
export class MissingHolders {
  readonly #directory: Pick<StoreDirectory, "holders">;
  readonly #absences = new Map<MissingHolder["address"], Absence>();

  constructor(directory: Pick<StoreDirectory, "holders">) {
    this.#directory = directory;
  }

  /** For how long the latest one has been missing; Infinity if none is. */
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

  /** A shard serves without a journal that may have a later copy. */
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

  /** Forgets those that are back, and those that have been gone for too long. */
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
