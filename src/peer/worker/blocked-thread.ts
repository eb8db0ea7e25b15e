// Whether the application's thread is blocked, as the worker sees it. That thread counts heartbeats in shared memory.

/** The application's thread counts so often. */
export const HEARTBEAT_MS = 1_000;
/** Without a heartbeat for so long it is blocked. */
const BLOCKED_MS = 1_500;

/** Follows the heartbeats. It is to be asked about once for each. */
export class BlockedThread {
  readonly #heartbeats: Int32Array;
  #count = 0;
  #checkedAtMs: number;
  #silentMs = 0;

  constructor(heartbeats: Int32Array, now: number) {
    this.#heartbeats = heartbeats;
    this.#checkedAtMs = now;
  }

  /** Whether it is blocked now. */
  check(now: number): boolean {
    const count = Atomics.load(this.#heartbeats, 0);
    // After a longer time the whole process may have stood still, and the heartbeat is about to come.
    const passedMs = Math.min(now - this.#checkedAtMs, HEARTBEAT_MS);
    this.#silentMs = count === this.#count ? this.#silentMs + passedMs : 0;
    this.#count = count;
    this.#checkedAtMs = now;
    return this.#silentMs >= BLOCKED_MS;
  }
}
