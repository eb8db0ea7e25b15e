// The copies that the cluster's store keeps of the sessions in a backing store.

import { GossipError } from "../../base/core/errors.js";
import type { Store } from "../../store/store.js";
import type { StoreEntry } from "../../store/store-types.js";
import { toStoreKey } from "../stores/store-keys.js";
import type { HostObject, ReadFrom } from "./host-types.js";
import { ttlOf } from "./session-lifetimes.js";

/** The maximum number of attempts for a write that conflicts with other writes to the same session. */
export const MAX_ATTEMPTS = 20;

export type SessionCopy = StoreEntry<HostObject>;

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

  entry(id: string): Promise<SessionCopy | undefined> {
    return this.#store.entry(toStoreKey(id));
  }

  /** Creates a missing copy from the result of `load`, unless the key is written or deleted meanwhile. */
  fill(id: string, load: () => Promise<HostObject>): ReturnType<Store["fill"]> {
    const loadEntry = async (): Promise<{ value: unknown; ttlMs?: number } | undefined> => {
      const value = await load();
      return value && { value, ...lifetimeOf(value) };
    };
    // Give the load twice the backing store's timeout, because it makes one call to the backing store and one to the
    // cluster. Those calls then time out first, with errors that identify the cause better.
    return this.#store.fill(toStoreKey(id), loadEntry, 2 * this.#timeoutMs);
  }

  replace(id: string, session: HostObject, ifVersion: number): Promise<boolean> {
    return this.#store.set(toStoreKey(id), session, { ...lifetimeOf(session), ifVersion });
  }

  async delete(id: string): Promise<void> {
    await this.#store.delete(toStoreKey(id));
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
