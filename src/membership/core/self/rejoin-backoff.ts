// Decides when a peer that was declared failed may rejoin. After its first failure it rejoins immediately, unless it
// found its own network to be bad. After later failures, most of its watchers must ack in time for a period that
// doubles with each failure, so that a peer on a bad network does not flap indefinitely.
//
// A claim by a single watcher does not count as a failure, because one malicious watcher could otherwise keep the peer
// out. Neither does a stall or a split, in which the peer's own network was healthy.

import { backoffMs } from "../../../base/core/random.js";
import {
  BAD_NETWORK_REJOIN_MS,
  MAX_REJOIN_BACKOFF_MS,
  REJOIN_BACKOFF_BASE_MS,
  REJOIN_BACKOFF_MEMORY_MS,
} from "../../../base/core/timing/native-timing.js";

/** One unhealthy round cancels the progress of this many healthy rounds. */
const UNSOUND_COST = 2;

/** One peer's rejoin backoff. */
export class RejoinBackoff {
  /** The times of our confirmed failures. */
  #failures: number[] = [];
  isOn = false;
  /**
   * Our progress towards rejoining, expressed as the time at which an equivalent unbroken healthy stretch would have
   * begun.
   */
  #soundSinceMs: number | undefined;
  #latestRoundMs = 0;
  /** The length of this backoff, if the failure is confirmed. */
  #durationMs = 0;
  #isConfirmed = false;

  /**
   * True while a declaration of our failure is unrefuted, and for `REJOIN_BACKOFF_MEMORY_MS` after a confirmed failure.
   */
  hasFailedLately(now: number): boolean {
    return this.isOn || this.#failures.some((atMs) => now - atMs < REJOIN_BACKOFF_MEMORY_MS);
  }

  /** Starts the backoff, because a declaration of our failure has arrived. */
  begin(now: number): void {
    if (this.isOn) return;
    this.isOn = true;
    this.#isConfirmed = false;
    this.#failures = this.#failures.filter((atMs) => now - atMs < REJOIN_BACKOFF_MEMORY_MS);
    const repeated = this.#failures.length;
    const range = { baseMs: REJOIN_BACKOFF_BASE_MS, maxMs: MAX_REJOIN_BACKOFF_MS };
    this.#durationMs = repeated === 0 ? 0 : backoffMs(repeated, range);
    this.#soundSinceMs = undefined;
  }

  /** Sets a minimum backoff. Our probes are answered only intermittently, so a single healthy round proves nothing. */
  onBadLine(): void {
    this.#durationMs = Math.max(this.#durationMs, BAD_NETWORK_REJOIN_MS);
  }

  /**
   * Counts the latest declaration as a confirmed failure, for example because several of our watchers hold it. It
   * counts even if we have already rejoined.
   */
  confirm(now: number): void {
    if (this.isOn && this.#isConfirmed) return;
    this.#isConfirmed = true;
    this.#failures.push(now);
  }

  /**
   * Called once per round, with whether most of the probed watchers acked in time. Returns true when the peer may
   * rejoin.
   *
   * An unhealthy round sets the progress back but does not reset it. On any lossy network, a peer with one or two
   * watchers occasionally misses an ack, and restarting the back-off each time would keep it out indefinitely.
   */
  onRound(isSound: boolean, now: number): boolean {
    if (!this.isOn) return false;
    const roundMs = now - this.#latestRoundMs;
    this.#latestRoundMs = now;
    if (!isSound) {
      const sinceMs = (this.#soundSinceMs ?? now) + (1 + UNSOUND_COST) * roundMs;
      this.#soundSinceMs = sinceMs < now ? sinceMs : undefined;
      return false;
    }
    this.#soundSinceMs ??= now;
    if (this.#isConfirmed && now - this.#soundSinceMs < this.#durationMs) return false;
    this.isOn = false;
    return true;
  }
}
