// Decides when a peer that was declared failed may rejoin. After its first failure it rejoins as soon as most of its
// watchers ack a probe, unless it found its own network to be bad. After later failures, most of its watchers must ack
// its probes in time for a period that doubles with each failure, so that a peer on a bad network does not flap
// indefinitely.
//
// A claim by one of several watchers does not by itself count as a failure, because one malicious watcher could
// otherwise keep the peer out of the cluster. A stall or a split does not count either, because the peer's own network
// was healthy.

import { backoffMs } from "../../../base/core/random.js";
import {
  BAD_NETWORK_REJOIN_MS,
  MAX_REJOIN_BACKOFF_MS,
  REJOIN_BACKOFF_BASE_MS,
  REJOIN_BACKOFF_MEMORY_MS,
} from "../../../base/core/timing/native-timing.js";

/**
 * A peer that was declared failed needs a run of successful probe rounds before it may rejoin. Each failed round, in
 * which most of its watchers do not ack, cancels this many successful rounds.
 */
const UNSOUND_COST = 2;

/** Decides how long this peer must get timely acks before it may rejoin, after it has been declared failed. */
export class RejoinBackoff {
  /** The times of our confirmed failures. */
  #failures: number[] = [];
  isOn = false;
  /**
   * Our progress towards rejoining, expressed as the start time of an unbroken run of successful probe rounds. A failed
   * round moves this time forward. Undefined if there is no progress.
   */
  #soundSinceMs: number | undefined;
  #latestRoundMs = 0;
  /** How long our probes must succeed before we rejoin. Applies only if the current failure is confirmed. */
  #durationMs = 0;
  #isConfirmed = false;

  /**
   * Whether this peer was recently declared failed. True until the peer has refuted that declaration, and for
   * `REJOIN_BACKOFF_MEMORY_MS` after a confirmed failure.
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

  /**
   * Sets a minimum backoff. Called when our probes are answered only intermittently, in which case a single successful
   * round of probes proves nothing.
   */
  onBadLine(): void {
    this.#durationMs = Math.max(this.#durationMs, BAD_NETWORK_REJOIN_MS);
  }

  /**
   * Records that the latest report of our own failure was confirmed, for example because several of our watchers list
   * us as failed. Each confirmed failure lengthens the backoff before later rejoins. It is recorded even if we have
   * already rejoined.
   */
  confirm(now: number): void {
    if (this.isOn && this.#isConfirmed) return;
    this.#isConfirmed = true;
    this.#failures.push(now);
  }

  /**
   * Called after each round of probes to our watchers. `isSound` is true if most of them acked in time. Returns true
   * when the peer may rejoin.
   *
   * A failed round reduces the progress towards a rejoin but does not reset it. On any lossy network, a peer with one
   * or two watchers occasionally misses an ack, and restarting the back-off each time would keep it out of the cluster
   * indefinitely.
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
