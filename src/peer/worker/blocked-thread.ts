// Lets the worker detect that the application's thread is blocked. The application's thread increments a heartbeat
// counter in shared memory.

/** How often the application's thread increments the heartbeat counter. */
export const HEARTBEAT_MS = 1_000;
/** The thread counts as blocked after this long without a heartbeat. */
const BLOCKED_MS = 1_500;
/**
 * Prevents flapping. If the thread blocks again within this time of the previous block, it counts as blocked until it
 * has run this long without blocking.
 */
const RECOVERY_MS = 10_000;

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

  /**
   * Returns whether the thread currently counts as blocked. Each change of the result moves keys between members, so it
   * must not flap for a busy thread.
   */
  check(now: number): boolean {
    const count = Atomics.load(this.#heartbeats, 0);
    // Cap the elapsed time. If the whole process was paused, the application's thread has had no chance to send its
    // heartbeat yet.
    const passedMs = Math.min(now - this.#checkedAtMs, HEARTBEAT_MS);
    const wasSilent = this.#silentMs >= BLOCKED_MS;
    this.#silentMs = count === this.#count ? this.#silentMs + passedMs : 0;
    this.#count = count;
    this.#checkedAtMs = now;
    const isRecent = now - this.#lastBlockedAtMs < RECOVERY_MS;
    if (this.#silentMs < BLOCKED_MS) return this.#isRelapse && isRecent;
    if (!wasSilent) this.#isRelapse = isRecent;
    this.#lastBlockedAtMs = now;
    return true;
  }
}
