// Runs the queued writes to each session in call order. Consecutive queued writes of the same kind are merged, because
// the latest replaces the earlier ones. So parallel requests neither conflict nor queue up at the database.

interface MergedWrite {
  write: () => Promise<void>;
  readonly kind: string;
  readonly done: Promise<void>;
  hasBegun: boolean;
}

/** The pending writes of each session. */
export class SessionQueues {
  readonly #latest = new Map<string, MergedWrite>();

  /** Queues a write. It replaces the last queued write if that write has the same kind and has not started. */
  add(id: string, kind: string, write: () => Promise<void>): Promise<void> {
    const previous = this.#latest.get(id);
    if (previous?.hasBegun === false && previous.kind === kind) {
      previous.write = write;
      return previous.done;
    }
    const run = async (): Promise<void> => {
      batch.hasBegun = true;
      try {
        await batch.write();
      } finally {
        if (this.#latest.get(id) === batch) this.#latest.delete(id);
      }
    };
    const done = (previous?.done ?? Promise.resolve()).then(run, run);
    const batch: MergedWrite = { write, kind, done, hasBegun: false };
    this.#latest.set(id, batch);
    return done;
  }
}
