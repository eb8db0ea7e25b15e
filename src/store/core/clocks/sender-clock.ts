// Converts the times in another member's frames to the local clock. A delayed frame, for example after a pause of this
// process, must not lengthen a key's lifetime. So its times are converted with the clock offset measured from earlier
// frames that were not delayed.

/** A frame is late if it took this much longer than the frame before it. */
const PUNCTUAL_MS = 500;
/** The maximum relative drift between two monotonic clocks. */
const DRIFT = 0.001;
/**
 * If frames appear delayed by a constant amount for this long, the delay is accepted as a new clock offset. The likely
 * cause is that the sender's clock stopped while its machine slept.
 */
const LASTING_MS = 1_000;

interface Reading {
  readonly offsetMs: number;
  readonly atMs: number;
}

/** Estimates the offset of the clock at the other end of one link. */
export class SenderClock {
  #offsetMs = Infinity;
  #readAtMs = 0;
  #firstLate: Reading | undefined;

  /** Whether the latest frame was late. */
  get isLate(): boolean {
    return this.#firstLate !== undefined;
  }

  /** Whether an earlier frame is recent enough to show that a frame arriving at `atMs` is late. */
  canJudgeAt(atMs: number): boolean {
    return this.#offsetMs !== Infinity && DRIFT * (atMs - this.#readAtMs) <= PUNCTUAL_MS;
  }

  /**
   * Returns the offset to add to the times in a frame. `sentAtMs` is on the sender's clock, and `atMs` is on the local
   * clock.
   */
  offsetOf(sentAtMs: number, atMs: number): number {
    const offsetMs = atMs - sentAtMs;
    const isLate = offsetMs > this.#offsetMs + PUNCTUAL_MS + DRIFT * (atMs - this.#readAtMs);
    if (isLate && !this.#isPersistentDelay({ offsetMs, atMs })) return this.#offsetMs;
    this.#offsetMs = offsetMs;
    this.#readAtMs = atMs;
    this.#firstLate = undefined;
    return offsetMs;
  }

  #isPersistentDelay(late: Reading): boolean {
    const first = this.#firstLate;
    if (first !== undefined && Math.abs(late.offsetMs - first.offsetMs) <= PUNCTUAL_MS)
      return late.atMs - first.atMs >= LASTING_MS;
    this.#firstLate = late;
    return false;
  }
}
