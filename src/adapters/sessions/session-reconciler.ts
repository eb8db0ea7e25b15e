// Repairs one session whose row and copy may differ. `SessionRepairs` decides when.

import type { BackedParts } from "./backed-parts.js";
import type { BackedReads } from "./backed-reads.js";
import type { BackedSaves } from "./backed-saves.js";
import {
  MAX_ATTEMPTS,
  type SessionCopies,
  type SessionCopy,
  tooManyConflicts,
} from "./session-copies.js";
import { onlyExtends, sessionOf } from "./session-lifetimes.js";
import type { SessionLogouts } from "./session-logouts.js";
import { generationOf } from "./session-saves.js";

/** Chooses between a session's row and its copy, and overwrites the other. */
export class SessionReconciler {
  readonly #copies: SessionCopies;
  readonly #logouts: SessionLogouts;
  readonly #reads: BackedReads;
  readonly #saves: BackedSaves;

  constructor(parts: BackedParts, reads: BackedReads, saves: BackedSaves) {
    this.#copies = parts.copies;
    this.#logouts = parts.logouts;
    this.#reads = reads;
    this.#saves = saves;
  }

  /**
   * Makes the backing store and the cluster agree on a session again, after a write to the backing store that may or
   * may not have been applied.
   */
  async repair(id: string): Promise<void> {
    if (await this.#logouts.endIfMarked(id)) return;
    if (!this.#copies.areRead) return await this.#copies.delete(id);
    for (let attempt = 1; attempt <= MAX_ATTEMPTS; attempt += 1) {
      const entry = await this.#copies.entry(id);
      if (entry === undefined || (await this.#reconcile(id, entry))) return;
    }
    throw tooManyConflicts();
  }

  /**
   * Makes one attempt to bring a session's copy in the cluster and its row in the backing store in sync. Returns false
   * if the session changed concurrently.
   */
  async #reconcile(id: string, entry: SessionCopy): Promise<boolean> {
    // With `readFrom: "both"`, the session in the backing store takes precedence. It may hold a later save by a process
    // that does not write to the cluster.
    const row = this.#copies.areReloaded ? await this.#reads.readRow(id) : undefined;
    if (row === undefined && this.#copies.areReloaded && (await this.#copies.hadRow(entry))) {
      await this.#copies.discard(id, entry);
      return true;
    }
    if (row === undefined || generationOf(row, id) !== generationOf(entry.value, id))
      return await this.#saves.replaceUnlessEnded(id, sessionOf(entry), entry.version);
    return onlyExtends(entry.value, row) || (await this.#copies.replace(id, row, entry.version));
  }
}
