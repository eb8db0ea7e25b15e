// Tells when a disk is too slow for a journal. An append blocks the process, and so every write of which this member has
// a copy.

/** All members may share a network disk that takes tens of milliseconds, and must keep their journals. */
const SLOW = { ms: 100, bytesPerMs: 20_000 };
/** Slow appends may block the process for this share of its time, and for `spareMs` beyond that. */
const ALLOWED = { share: 0.1, spareMs: 500 };
/** One slow append may be a pause of the process, so it takes at least three in a row. */
const MOST_COUNTED_MS = 240;

/** The latest appends to one journal. */
export class AppendPace {
  #blockedMs = 0;
  #lastEndMs = 0;

  /** Once true, it stays so until an append is quick. */
  get isTooSlow(): boolean {
    return this.#blockedMs > ALLOWED.spareMs;
  }

  onAppended(bytes: number, startMs: number, endMs: number): void {
    const durationMs = endMs - startMs;
    const allowedMs = this.isTooSlow ? 0 : ALLOWED.share * (startMs - this.#lastEndMs);
    const earlierMs = Math.max(0, this.#blockedMs - allowedMs);
    const isSlow = durationMs > SLOW.ms + bytes / SLOW.bytesPerMs;
    this.#blockedMs = isSlow ? earlierMs + Math.min(durationMs, MOST_COUNTED_MS) : 0;
    this.#lastEndMs = endMs;
  }
}
