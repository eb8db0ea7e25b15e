// Writes a session to the backing store and the cluster.
//
// Invariant: a save writes the row first. It then writes the copy only if the copy has not changed since before the row
// was written, and otherwise retries. So among successful saves, the last to write the copy is also the last to write
// the row. A change to an existing copy is detected by its version, and a write to a missing copy by the token that
// `Store.fill` holds while it loads. A failed save may still have changed the row, so the row and the copy are brought
// back in sync afterwards.

import { GossipError } from "../../base/core/errors.js";
import { thrownCode } from "../../base/core/thrown.js";
import type { Report } from "../stores/adapter-store.js";
import type { Backing } from "./backing-store.js";
import { MAX_ATTEMPTS, type SessionCopies, type SessionCopy } from "./session-copies.js";
import type { SessionLogouts } from "./session-logouts.js";
import type { SessionRepairs } from "./session-repairs.js";
import type { BackedParts } from "./backed-parts.js";
import type { HostObject } from "./host-types.js";
import { hasExpired } from "./session-lifetimes.js";

/** The writes that change both a session's row and its copy. */
export class BackedSaves {
  readonly #backing: Backing;
  readonly #copies: SessionCopies;
  readonly #logouts: SessionLogouts;
  readonly #repairs: SessionRepairs;
  readonly #report: Report;

  constructor(parts: BackedParts) {
    this.#backing = parts.backing;
    this.#copies = parts.copies;
    this.#logouts = parts.logouts;
    this.#repairs = parts.repairs;
    this.#report = parts.report;
  }

  async save(id: string, sessionFor: (entry: SessionCopy | undefined) => HostObject): Promise<void> {
    for (let attempt = 1; ; attempt += 1) {
      const entry = await this.#copies.entry(id);
      const session = sessionFor(entry);
      const isLastAttempt = attempt === MAX_ATTEMPTS;
      if (isLastAttempt && !this.#copies.areReloaded) throw this.#tooManyConflicts(id);
      if (!this.#copies.areRead || hasExpired(session) || isLastAttempt) {
        await this.#writeRowAndUnmark(id, session);
        return await this.#copies.delete(id);
      }
      if (entry === undefined) {
        if (await this.#create(id, session)) return;
      } else {
        await this.#backing.set(id, session);
        if (await this.#replaceCopy(id, session, entry.version)) return;
      }
    }
  }

  /**
   * Writes the session to the backing store and then to the cluster. Returns false if the session was changed
   * concurrently or logged out. Without a `version`, the session is deleted from the cluster instead of written.
   */
  async replaceUnlessEnded(id: string, session: HostObject, version?: number): Promise<boolean> {
    await this.#backing.set(id, session);
    // Check for a logout only after the write. A logout that begins after this check will itself delete the session
    // that was just written to the backing store.
    if (await this.#logouts.hasMarker(id)) {
      await this.#logouts.end(id);
      return false;
    }
    if (version === undefined || hasExpired(session)) {
      await this.#copies.delete(id);
      return true;
    }
    return await this.#replaceCopy(id, session, version);
  }

  /**
   * Saves a session that the cluster's store does not have yet. Returns false if a concurrent write or load interfered,
   * so that the caller must retry.
   */
  async #create(id: string, session: HostObject): Promise<boolean> {
    let hasRow = false;
    const writeRow = async (): Promise<HostObject> => {
      await this.#writeRowAndUnmark(id, session);
      hasRow = true;
      return session;
    };
    try {
      return (await this.#copies.fill(id, writeRow)).isStored;
    } catch (error) {
      if (hasRow) return await this.#dropCopy(id, error);
      // This call has not written anything yet. So a STORE_FULL error belongs to a concurrent load of the same session,
      // which this call was waiting for. Return false, so that the caller retries.
      if (thrownCode(error) === "STORE_FULL") return false;
      throw error;
    }
  }

  /**
   * Writes the session to the backing store, and deletes the cluster key that records its logout. An unconditional save
   * is allowed to recreate a session after a logout.
   */
  async #writeRowAndUnmark(id: string, session: HostObject): Promise<void> {
    await this.#backing.set(id, session);
    await this.#logouts.removeMarker(id);
  }

  #replaceCopy(id: string, session: HostObject, version: number): Promise<boolean> {
    return this.#copies.replace(id, session, version).catch((error) => this.#dropCopy(id, error));
  }

  /**
   * Handles a save that reached the backing store but not the cluster. The save still succeeds if the cluster's stale
   * copy can be deleted and the next read will fall back to the backing store.
   */
  async #dropCopy(id: string, cause: unknown): Promise<true> {
    try {
      if (!this.#copies.areReloaded) throw cause;
      await this.#copies.delete(id);
    } catch (error) {
      this.#repairs.add(id);
      throw error;
    }
    this.#report("a session was not copied to the cluster", cause);
    return true;
  }

  #tooManyConflicts(id: string): GossipError {
    this.#repairs.add(id);
    const message = `a session was not saved, because ${MAX_ATTEMPTS} other saves came between: change it in fewer parallel requests`;
    return new GossipError("REQUEST_FAILED", message);
  }
}
