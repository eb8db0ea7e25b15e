// Implements the conditional saves of @fastify/session. Parallel saves of one session are merged into one write,
// because each write would otherwise force all other saves to retry.

import { GossipError } from "../../base/core/errors.js";

interface Save {
  readonly generation: string;
  readonly session: unknown;
  resolve(): void;
  reject(error: unknown): void;
}

/** The stored session and its version, as read by a conditional save. */
export interface StoredSession {
  readonly value: unknown;
  /**
   * The version of the session's entry in the cluster's store. Undefined if the session was read from a backing store
   * instead.
   */
  readonly version: number | undefined;
  /** Set if the entry is a copy that has had a row in the backing store. */
  readonly stamp?: number | undefined;
  /** When the entry in the cluster's store expires. */
  readonly expiresAt?: number | undefined;
}

/**
 * The storage that the conditional saves of @fastify/session use: the cluster's store alone, or together with a backing
 * store.
 */
export interface SessionStorage {
  read(id: string): Promise<StoredSession | undefined>;
  /**
   * Writes the session unless it has changed since `stored` was read. Resolves with false if it has changed. `merged`
   * has the sessions of all saves that this write completes.
   */
  write(id: string, session: unknown, stored: StoredSession, merged: unknown[]): Promise<boolean>;
}

/** Saves sessions to the store, and refuses to save a session that has been destroyed or regenerated. */
export class SessionSaves {
  readonly #storage: SessionStorage;
  readonly #queues = new Map<string, Save[]>();

  constructor(storage: SessionStorage) {
    this.#storage = storage;
  }

  add(id: string, generation: string, session: unknown): Promise<void> {
    return new Promise((resolve, reject) => {
      const save = { generation, session, resolve, reject };
      const queue = this.#queues.get(id);
      if (queue === undefined) void this.#drain(id, [save]);
      else queue.push(save);
    });
  }

  async #drain(id: string, queue: Save[]): Promise<void> {
    this.#queues.set(id, queue);
    while (queue.length > 0) {
      const batch = queue.splice(0);
      try {
        queue.unshift(...(await this.#attempt(id, batch)));
      } catch (error) {
        for (const save of batch) save.reject(error);
      }
    }
    this.#queues.delete(id);
  }

  /**
   * Applies a batch of saves with one write, with the same result as running them in order. Returns the saves that must
   * be retried.
   */
  async #attempt(id: string, batch: readonly Save[]): Promise<readonly Save[]> {
    const entry = await this.#storage.read(id);
    const accepted = new Set<Save>();
    let last: Save | undefined;
    for (const save of batch) {
      const stored = last?.session ?? entry?.value;
      if (stored === undefined || generationOf(stored, id) !== save.generation) continue;
      accepted.add(save);
      last = save;
    }
    const merged = Array.from(accepted, ({ session }) => session);
    try {
      if (entry && last && !(await this.#storage.write(id, last.session, entry, merged)))
        return batch;
    } catch (error) {
      if (!(error instanceof GossipError && error.code === "INVALID_VALUE")) throw error;
      // The session is too large. Reject only the save that supplied it, and retry the rest of the batch.
      last?.reject(error);
      return batch.filter((save) => save !== last);
    }
    for (const save of batch) {
      if (accepted.has(save)) save.resolve();
      else save.reject(sessionEnded());
    }
    return [];
  }
}

export function generationOf(session: unknown, id: string): string {
  return Object(session).__fastifySessionMetadata?.generation ?? id;
}

/**
 * Returns the error for saving a session that was destroyed or regenerated. @fastify/session recognises the code
 * `ENOENT`.
 */
function sessionEnded(): Error {
  const message = "the session was destroyed or regenerated, so this change is not saved";
  return Object.assign(new Error(message), { code: "ENOENT" });
}
