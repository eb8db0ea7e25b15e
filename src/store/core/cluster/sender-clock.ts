// Moves the times of another member's frames onto our clock. A frame that has waited, as during a pause of this process,
// must not lengthen a lifetime, so it is moved by as much as the punctual frames before it.

const PUNCTUAL_MS = 500;
/** How much two monotonic clocks may drift apart. */
const DRIFT = 0.001;
/** A delay that stays the same for this long is no wait: the sender's clock has stood still while its machine slept. */
const LASTING_MS = 1_000;

interface Reading {
  readonly offsetMs: number;
  readonly atMs: number;
}

/** The clock at the other end of one link. */
export class SenderClock {
  #offsetMs = Infinity;
  #readAtMs = 0;
  #firstLate: Reading | undefined;

  /** What to add to the times of a frame. `sentAtMs` is on the sender's clock, and `atMs` on ours. */
  offsetOf(sentAtMs: number, atMs: number): number {
    const offsetMs = atMs - sentAtMs;
    const isLate = offsetMs > this.#offsetMs + PUNCTUAL_MS + DRIFT * (atMs - this.#readAtMs);
    if (isLate && !this.#lasts({ offsetMs, atMs })) return this.#offsetMs;
    this.#offsetMs = offsetMs;
    this.#readAtMs = atMs;
    this.#firstLate = undefined;
    return offsetMs;
  }

  #lasts(late: Reading): boolean {
    const first = this.#firstLate;
    if (first !== undefined && Math.abs(late.offsetMs - first.offsetMs) <= PUNCTUAL_MS)
      return late.atMs - first.atMs >= LASTING_MS;
    this.#firstLate = late;
    return false;
  }
}
