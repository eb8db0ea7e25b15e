// The conditional saves of @fastify/session. Parallel saves of one session share a write, because each would
// otherwise make all the others retry.

import { GossipError } from "../../base/core/errors.js";
import type { Store } from "../../store/store.js";
import { fittingKey } from "../stores/store-keys.js";

interface Save {
  readonly generation: string;
  readonly session: unknown;
  resolve(): void;
  reject(error: unknown): void;
}

/** Resolves with false if the stored session no longer has this version. */
type Write = (id: string, session: unknown, ifVersion: number) => Promise<boolean>;

/** Saves sessions unless they were destroyed or regenerated. */
export class SessionSaves {
  readonly #store: Store;
  readonly #write: Write;
  readonly #queues = new Map<string, Save[]>();

  constructor(store: Store, write: Write) {
    this.#store = store;
    this.#write = write;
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

  /** Has the effect of the saves in their order. Returns those that need another attempt. */
  async #attempt(id: string, batch: readonly Save[]): Promise<readonly Save[]> {
    const entry = await this.#store.entry(fittingKey(id));
    const accepted = new Set<Save>();
    let last: Save | undefined;
    for (const save of batch) {
      const stored = last?.session ?? entry?.value;
      if (stored === undefined || generationOf(stored, id) !== save.generation) continue;
      accepted.add(save);
      last = save;
    }
    try {
      if (entry && last && !(await this.#write(id, last.session, entry.version))) return batch;
    } catch (error) {
      if (!(error instanceof GossipError && error.code === "INVALID_VALUE")) throw error;
      // A session that is too large fails only its own request.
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

function generationOf(session: unknown, id: string): string {
  return Object(session).__fastifySessionMetadata?.generation ?? id;
}

/** The host recognises this code. */
function sessionEnded(): Error {
  const message = "the session was destroyed or regenerated, so this change is not saved";
  return Object.assign(new Error(message), { code: "ENOENT" });
}
