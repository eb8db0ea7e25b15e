// Decides whether a channel is busy enough for batching. Holding an item back for a batch saves CPU time, but costs up
// to a round trip.

/** A channel is busy if it carries more calls, answers and writes than this rate and burst allow. */
const QUIET = { itemsPerMs: 0.25, burst: 4 };
/** Bounds the time for which a channel stays busy after its load has ended. */
const MAX_LEVEL = 32;

/** A leaky bucket of the items that a channel has carried. */
export class ChannelLoad {
  #level = 0;
  #newItems = 0;
  #leakedAtMs = Number.NEGATIVE_INFINITY;

  onItem(): void {
    this.#newItems += 1;
  }

  isBusy(now: number): boolean {
    const leaked = (now - this.#leakedAtMs) * QUIET.itemsPerMs;
    this.#level = Math.min(MAX_LEVEL, Math.max(0, this.#level - leaked) + this.#newItems);
    this.#newItems = 0;
    this.#leakedAtMs = now;
    return this.#level > QUIET.burst;
  }
}
