// When the registry may send. A change or confirmation crosses every link of the overlay, so while many members write
// at once, theirs share frames. Those of a few members go at once, however frequent they are.
//
// The pace follows the CPU. A stall makes shards write and confirm, so at a fixed pace stalls would cause more stalls.

import { setLatest } from "../../base/core/latest-entries.js";

/** The registry is busy while this many members have written or asked within {@link BUSY_PAUSES}. */
const BUSY_OWNERS = 4;
const BUSY_PAUSES = 10;
/** The bounds of the pause between two batches of a busy registry. */
const MIN_PAUSE_MS = 20;
const MAX_PAUSE_MS = 500;
/** Timers are this late on a healthy machine too. */
const USUAL_DELAY_MS = 10;
/** The pause tends to this multiple of any further delay of a batch. */
const PAUSE_PER_DELAY = 24;
/** One late batch takes the pause only this part of the way, because it may be due to a garbage collection. */
const RISE = 1 / 8;
/** The pause falls with time, and not with each batch: one that a frame triggers is never late. */
const FALL_MS = 2_000;

/** The pace of one peer's changes, announcements and confirmations. */
export class Batching {
  /** The earliest time for the next batch. */
  nextAtMs = Number.NEGATIVE_INFINITY;
  #pauseMs = MIN_PAUSE_MS;
  #sentAtMs = Number.NEGATIVE_INFINITY;
  /** When each of the latest owners was active, oldest first. */
  readonly #activeAtMs = new Map<string, number>();

  onActive(owner: string, now: number): void {
    setLatest(this.#activeAtMs, owner, now, BUSY_OWNERS);
  }

  isBusy(now: number): boolean {
    const [oldestAtMs = now] = this.#activeAtMs.values();
    return this.#activeAtMs.size === BUSY_OWNERS && now - oldestAtMs < BUSY_PAUSES * this.#pauseMs;
  }

  /** The unit of the registry's other waits. */
  pauseMs(now: number): number {
    return this.isBusy(now) ? this.#pauseMs : MIN_PAUSE_MS;
  }

  /** A batch was sent, whose oldest part was ready at `readyAtMs`. */
  onSent(readyAtMs: number, now: number): void {
    const delayMs = now - Math.max(readyAtMs, this.nextAtMs) - USUAL_DELAY_MS;
    const aimMs = Math.min(Math.max(MIN_PAUSE_MS, PAUSE_PER_DELAY * delayMs), MAX_PAUSE_MS);
    const weight = aimMs > this.#pauseMs ? RISE : Math.min(1, (now - this.#sentAtMs) / FALL_MS);
    this.#pauseMs += weight * (aimMs - this.#pauseMs);
    this.#sentAtMs = now;
    if (this.isBusy(now)) this.nextAtMs = now + this.#pauseMs;
  }
}
