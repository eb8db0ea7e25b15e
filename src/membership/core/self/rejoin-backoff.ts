// Decides when a peer that was declared failed may rejoin. The first time it rejoins at once, unless it found
// its own network bad. After that, most of its watchers must ack in time for a period that doubles with each
// failure, so a peer on a bad network does not flap for ever. A claim of a single watcher is no failure:
// otherwise one liar could keep the peer out. Nor is a stall or a split, in which its own network was sound.

import {
  BAD_LINE_REJOIN_MS,
  MAX_REJOIN_BACKOFF_MS,
  REJOIN_BACKOFF_BASE_MS,
  REJOIN_BACKOFF_MEMORY_MS,
} from "../../../base/core/native-timing.js";
import { backoffMs } from "../../../base/core/random.js";

/** One bad round cancels the progress of this many good ones. */
const UNSOUND_COST = 2;

/** One peer's rejoin backoff. */
export class RejoinBackoff {
  /** The times of our confirmed failures. */
  #failures: number[] = [];
  isOn = false;
  /** The start of an unbroken healthy stretch that would equal the progress so far. */
  #soundSinceMs: number | undefined;
  #latestRoundMs = 0;
  /** The length of this backoff, if the failure is confirmed. */
  #durationMs = 0;
  #isConfirmed = false;

  /** True while a declaration about us stands, and for a while after a confirmed one. */
  hasFailedLately(now: number): boolean {
    return this.isOn || this.#failures.some((atMs) => now - atMs < REJOIN_BACKOFF_MEMORY_MS);
  }

  /** A declaration about us arrived. */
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

  /** The acks of our own probes come and go, so one good round proves nothing. */
  onBadLine(): void {
    this.#durationMs = Math.max(this.#durationMs, BAD_LINE_REJOIN_MS);
  }

  /** Several of our watchers hold the latest declaration, so it counts, even if we have already rejoined. */
  confirm(now: number): void {
    if (this.isOn && this.#isConfirmed) return;
    this.#isConfirmed = true;
    this.#failures.push(now);
  }

  /**
   * Called once a round with whether most of the probed watchers acked in time. Returns true when the peer may
   * rejoin. A peer with one or two watchers misses an ack now and then on any lossy network; restarting the
   * back-off each time would keep it out for ever.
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
