// The copies that the cluster's store keeps of the sessions in a backing store.

import { GossipError } from "../../base/core/errors.js";
import type { Store } from "../../store/store.js";
import type { StoreEntry } from "../../store/store-types.js";
import { toStoreKey } from "../stores/store-keys.js";
import type { HostObject, ReadFrom } from "./host-types.js";
import { stamped, takeStamp } from "./row-stamps.js";
import { ttlOf } from "./session-lifetimes.js";

/** The maximum number of attempts for a write that conflicts with other writes to the same session. */
export const MAX_ATTEMPTS = 20;

/** The prefix of the keys that are not sessions. */
export const MARKER_PREFIX = "gossip/ended/";
/**
 * The key of a cut-off time. Earlier stamps are ignored, because an operator may have emptied the backing store since.
 */
const STAMPS_END_KEY = MARKER_PREFIX;
/** Browsers keep a cookie for at most 400 days. */
const STAMPS_END_TTL_MS = 400 * 86_400_000;

export interface SessionCopy extends StoreEntry<HostObject> {
  readonly stamp: number | undefined;
}

/** Reads and writes copies by session ID. A copy expires with its cookie. */
export class SessionCopies {
  /** Whether this process serves reads from copies. If not, its saves delete the copy instead of writing it. */
  readonly areRead: boolean;
  /** Whether a read falls back to the row if there is no copy. If not, deleting a copy logs its user out. */
  readonly areReloaded: boolean;
  readonly #store: Store;
  readonly #timeoutMs: number;

  constructor(store: Store, readFrom: ReadFrom, timeoutMs: number) {
    this.areRead = readFrom !== "backing";
    this.areReloaded = readFrom !== "cluster";
    this.#store = store;
    this.#timeoutMs = timeoutMs;
  }

  async entry(id: string): Promise<SessionCopy | undefined> {
    const entry = await this.#store.entry(toStoreKey(id));
    return entry && { ...entry, stamp: takeStamp(entry.value) };
  }

  /** Whether the copy is known to have had a row, so that a missing row ends the session. */
  async hadRow({ stamp }: SessionCopy): Promise<boolean> {
    return stamp !== undefined && stamp > Number((await this.#store.get(STAMPS_END_KEY)) ?? 0);
  }

  /** Invalidates all existing stamps, because a migration empties the backing store while `readFrom` is "cluster". */
  async endStamps(): Promise<void> {
    await this.#store.ready();
    await this.#store.set(STAMPS_END_KEY, Date.now(), { ttlMs: STAMPS_END_TTL_MS });
  }

  /** Creates a missing copy from the result of `load`, unless the key is written or deleted meanwhile. */
  async fill(id: string, load: () => Promise<HostObject>): ReturnType<Store["fill"]> {
    const loadEntry = async (): Promise<{ value: unknown; ttlMs?: number } | undefined> => {
      const value = await load();
      return value && { value: stamped(value, this.#newStamp()), ...lifetimeOf(value) };
    };
    // Give the load twice the backing store's timeout, because it makes one call to the backing store and one to the
    // cluster. Those calls then time out first, with errors that identify the cause better.
    const filled = await this.#store.fill(toStoreKey(id), loadEntry, 2 * this.#timeoutMs);
    takeStamp(filled.value);
    return filled;
  }

  /** Writes a copy whose row has just been written or read. */
  replace(id: string, session: HostObject, version: number): Promise<boolean> {
    return this.extend(id, session, { version, stamp: this.#newStamp() });
  }

  /** Writes a copy and keeps its existing stamp, because its row has not been checked. */
  extend(
    id: string,
    session: HostObject,
    { version, stamp }: Pick<SessionCopy, "version" | "stamp">,
  ): Promise<boolean> {
    const options = { ...lifetimeOf(session), ifVersion: version };
    return this.#store.set(toStoreKey(id), stamped(session, stamp), options);
  }

  /** Deletes a copy that its row contradicts, unless the copy has changed since it was read. */
  async discard(id: string, { version }: Pick<SessionCopy, "version">): Promise<void> {
    await this.#store.deleteIf(toStoreKey(id), version);
  }

  async delete(id: string): Promise<void> {
    await this.#store.delete(toStoreKey(id));
  }

  #newStamp(): number | undefined {
    return this.areReloaded ? Date.now() : undefined;
  }
}

export function tooManyConflicts(): GossipError {
  const message = `a session was not saved, because ${MAX_ATTEMPTS} other saves came between: change it in fewer parallel requests`;
  return new GossipError("REQUEST_FAILED", message);
}

/**
 * Returns the `ttlMs` for storing a session in the cluster. It is at least 1 ms, because the cookie may expire while
 * the session is being written to the backing store.
 */
function lifetimeOf(session: HostObject): { ttlMs?: number } {
  const ttlMs = ttlOf(session);
  return ttlMs === undefined ? {} : { ttlMs: Math.max(1, ttlMs) };
}
