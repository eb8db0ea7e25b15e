// Lets the worker detect that the application's thread is blocked. The application's thread increments a heartbeat
// counter in shared memory.

/** How often the application's thread increments the heartbeat counter. */
export const HEARTBEAT_MS = 1_000;
/** The thread counts as blocked after this long without a heartbeat. */
const BLOCKED_MS = 1_500;
/**
 * Prevents flapping between blocked and not blocked. If the thread blocks twice within this time, it is reported as
 * blocked until it has run this long without blocking.
 */
const RECOVERY_MS = 10_000;

/**
 * Decides from its heartbeats whether the application's thread is blocked. Call `check` at least once per heartbeat
 * period.
 */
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
   * Returns whether the application's thread currently counts as blocked. Each change of the result moves keys between
   * members, so the result must not flap while the thread is repeatedly busy.
   */
  check(now: number): boolean {
    const count = Atomics.load(this.#heartbeats, 0);
    // Count at most one heartbeat period of elapsed time. A longer interval may mean that the whole process was paused,
    // so the application's thread had no chance to send a heartbeat.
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
