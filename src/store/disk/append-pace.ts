// Tells how slow a journal's disk is. An append blocks the process, and so every write of which this member has a copy.
// Without it, one disk that writes in 150 ms makes calls of the other members take most of a second.

/** One slow append may be a pause of the process, so it takes several in a row. */
const UNUSABLE = { ms: 200, count: 3 };
const SLOW = { ms: 100, bytesPerMs: 20_000 };
/**
 * Slow appends may block the process for this share of its time, and for `spareMs` beyond that. Meanwhile the other
 * members can announce that their disks are slow too.
 */
const ALLOWED = { share: 0.1, spareMs: 1_500 };

/** The latest appends to one journal. */
export class AppendPace {
  #unusableCount = 0;
  #slowCount = 0;
  #blockedMs = 0;
  #lastEndMs = 0;

  get isQuick(): boolean {
    return this.#slowCount < 2;
  }

  /** Whether it holds up the members with quick disks. Once true, it stays so until an append is quick. */
  get isHindering(): boolean {
    return this.#blockedMs > ALLOWED.spareMs;
  }

  get isUnusable(): boolean {
    return this.#unusableCount >= UNUSABLE.count;
  }

  onAppended(bytes: number, startMs: number, endMs: number): void {
    const durationMs = endMs - startMs;
    const allowedMs = this.isHindering ? 0 : ALLOWED.share * (startMs - this.#lastEndMs);
    const earlierMs = Math.max(0, this.#blockedMs - allowedMs);
    const isSlow = durationMs > SLOW.ms + bytes / SLOW.bytesPerMs;
    this.#unusableCount = durationMs > UNUSABLE.ms ? this.#unusableCount + 1 : 0;
    this.#slowCount = isSlow ? this.#slowCount + 1 : 0;
    this.#blockedMs = isSlow ? earlierMs + Math.min(durationMs, UNUSABLE.ms) : 0;
    this.#lastEndMs = endMs;
  }
}
