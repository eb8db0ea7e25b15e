// Ends sessions that have a backing store.
//
// A logout also writes a marker key to the cluster, because a save that is in flight may write the row again after the
// logout. The marker makes loads ignore that row, and makes the save delete the row again.

import type { Store } from "../../store/store.js";
import type { StoreEntry } from "../../store/store-types.js";
import type { Report } from "../stores/adapter-store.js";
import { toStoreKey } from "../stores/store-keys.js";
import type { Backing } from "./backing-store.js";
import { MARKER_PREFIX, MAX_ATTEMPTS } from "./session-copies.js";

/**
 * How long the cluster keeps the key that records a session's logout. It must outlast any save in flight, and a short
 * database outage.
 */
const MARKER_TTL_MS = 600_000;

/** Deletes a session's row and copy, and keeps the logout markers. */
export class SessionLogouts {
  readonly #store: Store;
  readonly #backing: Backing;
  readonly #report: Report;

  constructor(store: Store, backing: Backing, report: Report) {
    this.#store = store;
    this.#backing = backing;
    this.#report = report;
  }

  async end(id: string): Promise<void> {
    const key = toStoreKey(id);
    let [entry] = await Promise.all([this.#store.entry(key).catch(ignore), this.#mark(id)]);
    for (let attempt = 1; ; attempt += 1) {
      try {
        await this.#backing.destroy(id);
      } catch (error) {
        await this.#store.delete(key).catch(ignore);
        throw error;
      }
      const wasUnchanged = await this.#deleteCopy(key, entry);
      if (wasUnchanged || attempt === MAX_ATTEMPTS) return;
      entry = undefined;
    }
  }

  /** Ends a session without waiting for the backing store. The marker hides the row meanwhile. */
  async endInCluster(id: string): Promise<void> {
    await Promise.all([this.#mark(id), this.#store.delete(toStoreKey(id)).catch(ignore)]);
  }

  /**
   * Repeats the session's logout, if there was one, and then returns true. Call it after writing a row. A logout that
   * begins after this check will itself delete that row.
   */
  async endIfMarked(id: string): Promise<boolean> {
    const hasMarker = await this.hasMarker(id);
    if (hasMarker) await this.end(id);
    return hasMarker;
  }

  async hasMarker(id: string): Promise<boolean> {
    return (await this.#store.get(markerKeyOf(id))) !== undefined;
  }

  async removeMarker(id: string): Promise<void> {
    await this.#store.delete(markerKeyOf(id));
  }

  /** Never rejects: a full or unreachable cluster must not prevent the logout from reaching the backing store. */
  async #mark(id: string): Promise<void> {
    await this.#store.set(markerKeyOf(id), null, { ttlMs: MARKER_TTL_MS }).catch((error) => {
      this.#report("a logout is not protected against a concurrent save", error);
    });
  }

  /**
   * Deletes a session from the cluster's store. Returns false if the stored entry was not `expected`, which means that
   * a concurrent save may have written the session to the backing store again.
   */
  async #deleteCopy(key: string, expected: StoreEntry<unknown> | undefined): Promise<boolean> {
    if (expected !== undefined && (await this.#store.deleteIf(key, expected.version))) return true;
    const wasPresent = await this.#store.delete(key);
    return expected === undefined && !wasPresent;
  }
}

function markerKeyOf(id: string): string {
  return toStoreKey(MARKER_PREFIX + id);
}

function ignore(): undefined {}
