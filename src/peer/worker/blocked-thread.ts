// Whether the application's thread is blocked, as the worker sees it. That thread counts heartbeats in shared memory.

/** How often the application's thread increments the heartbeat counter. */
export const HEARTBEAT_MS = 1_000;
/** The thread counts as blocked after this long without a heartbeat. */
const BLOCKED_MS = 1_500;
/** A thread that blocks again within this time counts as blocked until it has run for this long without a block. */
const CALM_MS = 10_000;

/** Tracks the heartbeats. Call `check` at least once per heartbeat period. */
export class BlockedThread {
  readonly #heartbeats: Int32Array;
  #count = 0;
  #checkedAtMs: number;
  #silentMs = 0;
  #lastBlockedAtMs = Number.NEGATIVE_INFINITY;
  #isRelapse = false;

  constructor(heartbeats: Int32Array, now: number) {
    this.#heartbeats = heartbeats;
    this.#checkedAtMs = now;
  }

  /** Whether the thread counts as blocked now. Each change moves keys, so a busy thread must not flap. */
  check(now: number): boolean {
    const count = Atomics.load(this.#heartbeats, 0);
    // Cap the interval: the whole process may have been paused, and the heartbeat is about to come.
    const passedMs = Math.min(now - this.#checkedAtMs, HEARTBEAT_MS);
    const wasSilent = this.#silentMs >= BLOCKED_MS;
    this.#silentMs = count === this.#count ? this.#silentMs + passedMs : 0;
    this.#count = count;
    this.#checkedAtMs = now;
    const isRecent = now - this.#lastBlockedAtMs < CALM_MS;
    if (this.#silentMs < BLOCKED_MS) return this.#isRelapse && isRecent;
    if (!wasSilent) this.#isRelapse = isRecent;
    this.#lastBlockedAtMs = now;
    return true;
  }
}
