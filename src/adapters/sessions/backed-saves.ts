// Writes a session to the backing store and the cluster.
//
// Invariant: a save writes the row first. It then writes the copy only if the copy has not changed since before the row
// was written, and otherwise retries. So among successful saves, the last to write the copy is also the last to write
// the row. A change to an existing copy is detected by its version, and a write to a missing copy by the token that
// `Store.fill` holds while it loads. A failed save may still have changed the row, so the row and the copy are brought
// back in sync afterwards.
//
// Some stores touch a session by rewriting its row. Such a touch checks the copy afterwards, and so misses a save that
// has written only the row. The save therefore checks the row after it has written the copy.

import { thrownCode } from "../../base/core/thrown.js";
import type { Report } from "../stores/adapter-store.js";
import type { BackedParts } from "./backed-parts.js";
import type { Backing } from "./backing-store.js";
import type { HostObject } from "./host-types.js";
import {
  MAX_ATTEMPTS,
  type SessionCopies,
  type SessionCopy,
  tooManyConflicts,
} from "./session-copies.js";
import { extendedTtlOf, hasExpired, hasSameData, sessionOf, withTtl } from "./session-lifetimes.js";
import type { SessionLogouts } from "./session-logouts.js";
import type { SessionRepairs } from "./session-repairs.js";

export interface SaveOptions {
  /** Whether the session keeps any extra lifetime that earlier calls of `touch` added in the cluster. */
  readonly keepsTouches: boolean;
  /** Whether the request found the session stored. Only such a save is dropped after a logout. */
  readonly wasLoaded: boolean;
}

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

  async save(id: string, given: HostObject, options: SaveOptions): Promise<void> {
    const { keepsTouches, wasLoaded } = options;
    if (wasLoaded && (await this.endIfRowIsGone(id))) return;
    for (let attempt = 1; ; attempt += 1) {
      const entry = await this.#copies.entry(id);
      if (wasLoaded && entry === undefined && (await this.#logouts.hasMarker(id))) return;
      const ttlMs = keepsTouches ? extendedTtlOf(entry, given) : undefined;
      const session = ttlMs === undefined ? given : withTtl(given, ttlMs);
      const isLastAttempt = attempt === MAX_ATTEMPTS;
      if (isLastAttempt && !this.#copies.areReloaded) {
        this.#repairs.add(id);
        throw tooManyConflicts();
      }
      if (!this.#copies.areRead || hasExpired(session) || isLastAttempt) {
        await this.#writeRow(id, session, wasLoaded);
        return await this.#copies.delete(id);
      }
      if (await this.#writeBoth(id, session, entry, wasLoaded)) return;
    }
  }

  /** Writes the copy to the row again, if a touch has overwritten the row with the data from `before` a save. */
  async restoreRow(id: string, before: HostObject, saved: HostObject): Promise<void> {
    if (!this.#copies.areRead || !this.#backing.canTouch || hasSameData(before, saved)) return;
    const row = await this.#backing.get(id);
    if (row === undefined || !hasSameData(row, before)) return;
    for (let attempt = 1; attempt <= MAX_ATTEMPTS; attempt += 1) {
      const entry = await this.#copies.entry(id);
      // Without a copy, no version protects a later save or logout from this write.
      if (entry === undefined) return;
      if (await this.replaceUnlessEnded(id, sessionOf(entry), entry.version)) return;
    }
    throw tooManyConflicts();
  }

  /**
   * If the session's row was deleted, deletes its copy and returns true. The caller must then skip its save, which
   * would revive the session.
   */
  async endIfRowIsGone(id: string): Promise<boolean> {
    if (!this.#copies.areReloaded) return false;
    // Read the copy before the row. In the other order, a concurrent save could create both between the reads, and its
    // copy would be deleted.
    const [entry, hasRow] = [await this.#copies.entry(id), await this.#hasRow(id)];
    if (hasRow || (entry !== undefined && !(await this.#copies.hadRow(entry)))) return false;
    if (entry !== undefined) await this.#copies.discard(id, entry);
    return true;
  }

  /**
   * Writes the session to the backing store and then to the cluster. Returns false if the session was changed
   * concurrently or logged out. Without a `version`, the session is deleted from the cluster instead of written.
   */
  async replaceUnlessEnded(id: string, session: HostObject, version?: number): Promise<boolean> {
    await this.#backing.set(id, session);
    if (await this.#logouts.endIfMarked(id)) return false;
    if (version === undefined || hasExpired(session)) {
      await this.#copies.delete(id);
      return true;
    }
    return await this.#replaceCopy(id, session, version);
  }

  /** Makes one attempt to write the row and the copy. Returns false if the caller must retry. */
  async #writeBoth(
    id: string,
    session: HostObject,
    entry: SessionCopy | undefined,
    wasLoaded: boolean,
  ): Promise<boolean> {
    if (entry === undefined) return await this.#create(id, session, wasLoaded);
    await this.#backing.set(id, session);
    if (wasLoaded && (await this.#logouts.endIfMarked(id))) return true;
    const isReplaced = await this.#replaceCopy(id, session, entry.version);
    if (isReplaced) await this.restoreRow(id, entry.value, session);
    return isReplaced;
  }

  /**
   * Saves a session that the cluster's store does not have yet. Returns false if a concurrent write or load interfered,
   * so that the caller must retry.
   */
  async #create(id: string, session: HostObject, wasLoaded: boolean): Promise<boolean> {
    let hasRow: boolean | undefined;
    const writeRow = async (): Promise<HostObject> => {
      const isWritten = await this.#writeRow(id, session, wasLoaded);
      // A loaded session may have lost its copy in a logout whose marker has expired since.
      hasRow = isWritten && (!wasLoaded || (await this.#hasRow(id)));
      return hasRow ? session : undefined;
    };
    try {
      const { isStored } = await this.#copies.fill(id, writeRow);
      return isStored || hasRow === false;
    } catch (error) {
      if (hasRow) return await this.#dropCopy(id, error);
      // This call has not written anything yet. So a STORE_FULL error belongs to a concurrent load of the same session,
      // which this call was waiting for. Return false, so that the caller retries.
      if (thrownCode(error) === "STORE_FULL") return false;
      throw error;
    }
  }

  /** Writes the row, and returns false if a logout overrides it. A new session removes the marker of its ID. */
  async #writeRow(id: string, session: HostObject, wasLoaded: boolean): Promise<boolean> {
    await this.#backing.set(id, session);
    if (wasLoaded) return !(await this.#logouts.endIfMarked(id));
    if (!(await this.#logouts.hasMarker(id))) return true;
    if (!(await this.#hasRow(id))) return false;
    await this.#logouts.removeMarker(id);
    return true;
  }

  /** Some stores, such as connect-typeorm, silently ignore a save after a logout. The cluster must do the same. */
  async #hasRow(id: string): Promise<boolean> {
    try {
      return (await this.#backing.get(id)) !== undefined;
    } catch (error) {
      // The save fails, although it may have written the row.
      this.#repairs.add(id);
      throw error;
    }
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
}
