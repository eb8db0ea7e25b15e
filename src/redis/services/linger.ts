// Delays a busy agent's next call for a moment, so that the call carries more commands.
//
// A call costs the cluster far more than a command does. A client with many commands in flight sends a new one for
// each reply, often in a write of its own. Without a delay the first would travel alone, and the others would wait for
// its round trip.

import type { Clock } from "../../base/time/clock.js";

const LINGER_MS = 1;
/** An agent is busy if it passes on more replies than this rate and burst allow. */
const QUIET = { gapMs: 2, burst: 256 };
/** An agent stays busy for at most this long after its load has ended. */
const MAX_BUSY_MS = 50;

export class Linger {
  readonly #clock: Clock;
  readonly #onEnd: () => void;
  #busyUntilMs = Number.NEGATIVE_INFINITY;
  /** The number of replies that no new command has followed yet. */
  #expectedCount = 0;
  #cancelTimer: (() => void) | undefined;

  constructor(clock: Clock, onEnd: () => void) {
    this.#clock = clock;
    this.#onEnd = onEnd;
  }

  get isBusy(): boolean {
    return this.#clock.now() < this.#busyUntilMs;
  }

  /** Returns whether the next call should wait. If so, `onEnd` is called within `LINGER_MS`. */
  delays(): boolean {
    if (this.#cancelTimer !== undefined) return true;
    if (this.#expectedCount === 0) return false;
    if (this.isBusy) this.#cancelTimer = this.#clock.setTimer(() => this.end(), LINGER_MS);
    else this.#expectedCount = 0;
    return this.#cancelTimer !== undefined;
  }

  /** Returns the time. */
  onReplies(count: number): number {
    const now = this.#clock.now();
    const fromMs = Math.max(this.#busyUntilMs, now - QUIET.burst * QUIET.gapMs);
    this.#busyUntilMs = Math.min(fromMs + count * QUIET.gapMs, now + MAX_BUSY_MS);
    this.#expectedCount += count;
    return now;
  }

  /**
   * `repliedAtMs` is the time of the last reply of a connection that was idle. A command long after it is not part of
   * the load, and its sender may not await it, so it leaves at once.
   */
  onCommand(repliedAtMs?: number): void {
    const isUnprompted = repliedAtMs !== undefined && this.#clock.now() > repliedAtMs + QUIET.gapMs;
    if (this.#expectedCount > 1 && !isUnprompted) this.#expectedCount -= 1;
    else this.end();
  }

  end(): void {
    this.#expectedCount = 0;
    if (this.#cancelTimer === undefined) return;
    this.#cancelTimer();
    this.#cancelTimer = undefined;
    this.#onEnd();
  }
}
