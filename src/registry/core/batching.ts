// When the registry may send. A change or confirmation crosses every link of the overlay, so while many members write
// at once, theirs share frames. Those of a few members go at once, however frequent they are.

import { setLatest } from "../../base/core/latest-entries.js";

/** The registry is busy while this many members have written or asked within {@link BUSY_MS}. */
const BUSY_OWNERS = 4;
const BUSY_MS = 200;
/** The pause between two batches of a busy registry. */
const BATCH_MS = 20;

/** The pace of one peer's changes, announcements and confirmations. */
export class Batching {
  /** The earliest time for the next batch. */
  nextAtMs = Number.NEGATIVE_INFINITY;
  /** When each of the latest owners was active, oldest first. */
  readonly #activeAtMs = new Map<string, number>();

  onActive(owner: string, now: number): void {
    setLatest(this.#activeAtMs, owner, now, BUSY_OWNERS);
  }

  isBusy(now: number): boolean {
    const [oldestAtMs = now] = this.#activeAtMs.values();
    return this.#activeAtMs.size === BUSY_OWNERS && now - oldestAtMs < BUSY_MS;
  }

  onSent(now: number): void {
    if (this.isBusy(now)) this.nextAtMs = now + BATCH_MS;
  }
}
