// Remembers the sessions whose row in the backing store may differ from their copy in the cluster, and repairs them
// when the database responds again.

/**
 * The maximum number of sessions that wait to be resynchronized with the backing store. Further sessions are not
 * queued, so they may differ between the cluster and the backing store until their next save.
 */
const MAX_PENDING = 10_000;

/**
 * The sessions that may differ between the cluster and the backing store. They are resynchronized one at a time, to
 * limit the load on a database that has just recovered.
 */
export class SessionRepairs {
  readonly #pending = new Set<string>();
  readonly #repair: (id: string) => Promise<void>;
  #isRunning = false;

  constructor(repair: (id: string) => Promise<void>) {
    this.#repair = repair;
  }

  add(id: string): void {
    if (this.#pending.size < MAX_PENDING) this.#pending.add(id);
  }

  start(): void {
    if (!this.#isRunning && this.#pending.size > 0) void this.#run();
  }

  /** Repairs the pending sessions. Stops at the first failure, so that an outage causes no extra queries. */
  async #run(): Promise<void> {
    this.#isRunning = true;
    for (const id of this.#pending) {
      this.#pending.delete(id);
      try {
        await this.#repair(id);
      } catch {
        this.add(id);
        break;
      }
    }
    this.#isRunning = false;
  }
}
