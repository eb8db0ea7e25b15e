// Keeps each session in two places: as a row in a backing store such as a database, and as a copy in the cluster's
// store.
//
// Invariant: a save writes the row first. It then writes the copy only if the copy has not changed since before the row
// was written, and otherwise retries. So among successful saves, the last to write the copy is also the last to write
// the row. A change to an existing copy is detected by its version, and a write to a missing copy by the token that
// `Store.fill` holds while it loads. A failed save may still have changed the row, so the row and the copy are brought
// back in sync afterwards.
//
// A logout also writes a marker key to the cluster, because an @fastify/session save that is in flight may write the
// row again after the logout. The marker makes loads ignore that row, and makes the save delete the row again.

import { isDeepStrictEqual } from "node:util";
import { GossipError } from "../../base/core/errors.js";
import { thrownCode } from "../../base/core/thrown.js";
import type { Store } from "../../store/store.js";
import type { StoreEntry } from "../../store/store-types.js";
import type { PeerOrPromise } from "../common/starting-peer.js";
import type { Report } from "../stores/adapter-store.js";
import { toStoreKey } from "../stores/store-keys.js";
import { Backing } from "./backing-store.js";
import type { BackingStore, HostObject, ReadFrom } from "./host-types.js";
import { extendedTtlOf, maxAgeOf, sessionOf, ttlOf, withTtl } from "./session-lifetimes.js";
import { SessionQueues } from "./session-queues.js";
import { SessionRepairs } from "./session-repairs.js";
import { generationOf, type SessionStorage, type StoredSession } from "./session-saves.js";

export const MARKER_PREFIX = "gossip/ended/";
/**
 * How long the cluster keeps the key that records a session's logout. It must outlast any save in flight, and a short
 * database outage.
 */
const MARKER_TTL_MS = 600_000;
/** The lifetime given to a loaded session whose cookie has expired and has no `maxAge`. */
const UNKNOWN_TTL_MS = 10_000;
/** The maximum number of attempts for a save or logout that conflicts with other writes to the same session. */
const MAX_ATTEMPTS = 20;

type Entry = StoreEntry<HostObject>;

export interface BackedSessionsParts {
  readonly peer: PeerOrPromise;
  readonly store: Store;
  readonly backing: BackingStore;
  readonly readFrom: ReadFrom;
  readonly timeoutMs: number;
  readonly report: Report;
}

/** Reads and writes sessions for an adapter that has the option `backing`. */
export class BackedSessions implements SessionStorage {
  readonly backing: Backing;
  readonly readFrom: ReadFrom;
  readonly #store: Store;
  readonly #report: Report;
  readonly #queues = new SessionQueues();
  readonly #repairs = new SessionRepairs((id) =>
    this.#queues.add(id, "repair", () => this.#repair(id)),
  );

  constructor({ peer, store, backing, readFrom, timeoutMs, report }: BackedSessionsParts) {
    this.#store = store;
    this.#report = (what, cause) => report(what, cause, "REQUEST_FAILED");
    this.readFrom = readFrom;
    this.backing = new Backing(peer, backing, timeoutMs, {
      onAnswered: () => this.#repairs.start(),
      onUncertainWrite: (id) => this.#repairs.add(id),
    });
  }

  /** Loads a session from the backing store after a miss in the cluster. Resolves with undefined if there is none. */
  async load(id: string): Promise<HostObject> {
    if (this.readFrom === "cluster") return undefined;
    if (this.readFrom === "backing") return await this.#readRow(id);
    let row: HostObject;
    try {
      const readRow = async (): Promise<HostObject> => (row = await this.#readRow(id));
      return (await this.#fill(id, readRow)).value;
    } catch (error) {
      if (!isRefusal(error)) throw error;
      this.#report("a session was not copied to the cluster", error);
      return row ?? (await this.#readRow(id));
    }
  }

  /**
   * Saves a session to the backing store and the cluster. If `keepsTouches` is true, the session keeps any extra
   * lifetime that earlier calls of `touch` added in the cluster.
   */
  save(id: string, session: HostObject, keepsTouches: boolean): Promise<void> {
    const sessionFor = (entry: Entry | undefined): HostObject => {
      const ttlMs = keepsTouches ? extendedTtlOf(entry, session) : undefined;
      return ttlMs === undefined ? session : withTtl(session, ttlMs);
    };
    return this.#queues.add(id, "save", () => this.#save(id, sessionFor));
  }

  end(id: string): Promise<void> {
    return this.#queues.add(id, "end", () => this.#end(id));
  }

  /**
   * Extends the session's lifetime in the backing store. A failure is reported, not thrown. The touch is queued with
   * the session's writes, because some backing stores implement a touch by rewriting the row.
   */
  forwardTouch(id: string, session: HostObject): Promise<void> {
    const touch = async (): Promise<void> => {
      await this.backing.touch(id, session);
      if (await this.#hasLogoutMarker(id)) await this.#end(id);
    };
    if (!this.backing.canTouch) return Promise.resolve();
    return this.#queues.add(id, "touch", touch).catch((error: unknown) => {
      this.#report("a session was not extended in the backing store", error);
    });
  }

  async clear(): Promise<void> {
    this.backing.checkMethod("clear");
    try {
      await this.backing.call("clear");
    } finally {
      await this.#store.clear();
    }
  }

  async read(id: string): Promise<StoredSession | undefined> {
    if (this.readFrom !== "backing") {
      const entry = await this.#store.entry(toStoreKey(id));
      if (entry !== undefined) return entry;
    }
    const value = await this.load(id);
    if (value === undefined) return undefined;
    if (this.readFrom === "backing") return { value, version: undefined };
    return (await this.#store.entry(toStoreKey(id))) ?? { value, version: undefined };
  }

  async write(id: string, session: HostObject, stored: StoredSession): Promise<boolean> {
    // Fastify saves on every request just to extend the session. Treat such a save as a touch, which does not wait for
    // the database and cannot recreate a deleted row.
    const isTouch =
      this.backing.canTouch && onlyExtends(stored.value, session) && !hasExpired(session);
    if (isTouch && this.readFrom !== "backing") {
      void this.forwardTouch(id, session);
      return stored.version === undefined || (await this.#setCopy(id, session, stored.version));
    }
    if (await this.#replaceUnlessEnded(id, session, stored.version)) return true;
    // The save conflicted with a concurrent change, but has already written its stale session to the backing store.
    // Normally the save is retried. It is not retried if the concurrent change regenerated the session, so in that case
    // bring the backing store back in sync with the cluster here.
    const copy = await this.#store.get(toStoreKey(id));
    if (copy && generationOf(copy, id) !== generationOf(stored.value, id)) await this.#repair(id);
    return false;
  }

  async #save(id: string, sessionFor: (entry: Entry | undefined) => HostObject): Promise<void> {
    for (let attempt = 1; ; attempt += 1) {
      const entry = await this.#store.entry(toStoreKey(id));
      const session = sessionFor(entry);
      const isLastAttempt = attempt === MAX_ATTEMPTS;
      if (isLastAttempt && this.readFrom === "cluster") throw this.#tooManyConflicts(id);
      if (this.readFrom === "backing" || hasExpired(session) || isLastAttempt) {
        await this.#writeRowAndUnmark(id, session);
        return void (await this.#store.delete(toStoreKey(id)));
      }
      if (entry === undefined) {
        if (await this.#create(id, session)) return;
      } else {
        await this.backing.set(id, session);
        if (await this.#replaceCopy(id, session, entry.version)) return;
      }
    }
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
      return (await this.#fill(id, writeRow)).isStored;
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
    await this.backing.set(id, session);
    await this.#store.delete(markerKeyOf(id));
  }

  /**
   * Writes the session to the backing store and then to the cluster. Returns false if the session was changed
   * concurrently or logged out. Without a `version`, the session is deleted from the cluster instead of written.
   */
  async #replaceUnlessEnded(id: string, session: HostObject, version?: number): Promise<boolean> {
    await this.backing.set(id, session);
    // Check for a logout only after the write. A logout that begins after this check will itself delete the session
    // that was just written to the backing store.
    if (await this.#hasLogoutMarker(id)) {
      await this.#end(id);
      return false;
    }
    if (version === undefined || hasExpired(session)) {
      await this.#store.delete(toStoreKey(id));
      return true;
    }
    return await this.#replaceCopy(id, session, version);
  }

  async #end(id: string): Promise<void> {
    const key = toStoreKey(id);
    // A full or unreachable cluster must not prevent the logout from reaching the backing store.
    const marking = this.#store
      .set(markerKeyOf(id), null, { ttlMs: MARKER_TTL_MS })
      .catch((error) => {
        this.#report("a logout is not protected against a concurrent save", error);
      });
    let [entry] = await Promise.all([this.#store.entry(key).catch(ignore), marking]);
    for (let attempt = 1; ; attempt += 1) {
      try {
        await this.backing.destroy(id);
      } catch (error) {
        await this.#store.delete(key).catch(ignore);
        throw error;
      }
      const wasUnchanged = await this.#deleteCopy(key, entry);
      if (wasUnchanged || attempt === MAX_ATTEMPTS) return;
      entry = undefined;
    }
  }

  /**
   * Deletes a session from the cluster's store. Returns false if the stored entry was not `expected`, which means that
   * a concurrent save may have written the session to the backing store again.
   */
  async #deleteCopy(key: string, expected: Entry | undefined): Promise<boolean> {
    if (expected !== undefined && (await this.#store.deleteIf(key, expected.version))) return true;
    const wasPresent = await this.#store.delete(key);
    return expected === undefined && !wasPresent;
  }

  /**
   * Makes the backing store and the cluster agree on a session again, after a write to the backing store that may or
   * may not have been applied.
   */
  async #repair(id: string): Promise<void> {
    if (await this.#hasLogoutMarker(id)) return await this.#end(id);
    if (this.readFrom === "backing") return void (await this.#store.delete(toStoreKey(id)));
    for (;;) {
      const entry = await this.#store.entry(toStoreKey(id));
      if (entry === undefined || (await this.#reconcile(id, entry))) return;
    }
  }

  /**
   * Makes one attempt to bring a session's copy in the cluster and its row in the backing store in sync. Returns false
   * if the session changed concurrently.
   */
  async #reconcile(id: string, entry: Entry): Promise<boolean> {
    // With `readFrom: "both"`, the session in the backing store takes precedence. It may hold a later save by a process
    // that does not write to the cluster.
    const row = this.readFrom === "both" ? await this.#readRow(id) : undefined;
    if (row === undefined || generationOf(row, id) !== generationOf(entry.value, id))
      return await this.#replaceUnlessEnded(id, sessionOf(entry), entry.version);
    return onlyExtends(entry.value, row) || (await this.#setCopy(id, row, entry.version));
  }

  async #readRow(id: string): Promise<HostObject> {
    const row = await this.backing.get(id);
    if (row === undefined) return undefined;
    if (await this.#hasLogoutMarker(id)) {
      // The backing store still has a session that was logged out. Schedule its deletion here, because the process that
      // handled the logout may have failed to delete it and then exited.
      this.#repairs.add(id);
      this.#repairs.start();
      return undefined;
    }
    if (!hasExpired(row)) return row;
    // The cookie has expired, but calls of `touch` have extended the session in the backing store, to a time that only
    // that store knows. Touch the session again to set a known expiry.
    const extended = withTtl(row, maxAgeOf(row) > 0 ? maxAgeOf(row) : UNKNOWN_TTL_MS);
    void this.forwardTouch(id, extended);
    return extended;
  }

  async #hasLogoutMarker(id: string): Promise<boolean> {
    return (await this.#store.get(markerKeyOf(id))) !== undefined;
  }

  #fill(id: string, load: () => Promise<HostObject>): ReturnType<Store["fill"]> {
    const loadEntry = async (): Promise<{ value: unknown; ttlMs?: number } | undefined> => {
      const value = await load();
      return value && { value, ...lifetimeOf(value) };
    };
    // Give the load twice the backing store's timeout, because it makes one call to the backing store and one to the
    // cluster. Those calls then time out first, with errors that identify the cause better.
    return this.#store.fill(toStoreKey(id), loadEntry, 2 * this.backing.timeoutMs);
  }

  #replaceCopy(id: string, session: HostObject, version: number): Promise<boolean> {
    return this.#setCopy(id, session, version).catch((error) => this.#dropCopy(id, error));
  }

  #setCopy(id: string, session: HostObject, ifVersion: number): Promise<boolean> {
    return this.#store.set(toStoreKey(id), session, { ...lifetimeOf(session), ifVersion });
  }

  /**
   * Handles a save that reached the backing store but not the cluster. The save still succeeds if the cluster's stale
   * copy can be deleted and the next read will fall back to the backing store.
   */
  async #dropCopy(id: string, cause: unknown): Promise<true> {
    try {
      if (this.readFrom === "cluster") throw cause;
      await this.#store.delete(toStoreKey(id));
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

function markerKeyOf(id: string): string {
  return toStoreKey(MARKER_PREFIX + id);
}

function hasExpired(session: HostObject): boolean {
  return (ttlOf(session) ?? Infinity) <= 0;
}

/**
 * Returns the `ttlMs` for storing a session in the cluster. It is at least 1 ms, because the cookie may expire while
 * the session is being written to the backing store.
 */
function lifetimeOf(session: HostObject): { ttlMs?: number } {
  const ttlMs = ttlOf(session);
  return ttlMs === undefined ? {} : { ttlMs: Math.max(1, ttlMs) };
}

/** Whether the error means that the cluster's store is full, or that the session is too large for it. */
function isRefusal(error: unknown): boolean {
  return thrownCode(error) === "STORE_FULL" || thrownCode(error) === "INVALID_VALUE";
}

function onlyExtends(stored: HostObject, session: HostObject): boolean {
  return isDeepStrictEqual(withoutExpiry(stored), withoutExpiry(session));
}

function withoutExpiry(session: HostObject): HostObject {
  return { ...session, cookie: { ...session?.cookie, expires: null, originalExpires: null } };
}

function ignore(): undefined {}
