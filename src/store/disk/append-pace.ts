// Measures how slow a journal's disk is. An append blocks the process, and so delays every write to a shard of which
// this member has a copy. Without this check, one disk that needs 150 ms for a write makes other members' calls take
// most of a second.

/**
 * The disk counts as unusable after `count` consecutive appends that each take over `ms`. A single slow append may only
 * be a process pause.
 */
const UNUSABLE = { ms: 200, count: 3 };
const SLOW = { ms: 100, bytesPerMs: 20_000 };
/**
 * How long slow journal appends may block the process before the disk counts as too slow for the other members. The
 * limit is the fraction `share` of the elapsed time, plus a burst allowance of `spareMs`. The allowance gives other
 * members time to announce that their disks are slow too.
 */
const ALLOWED = { share: 0.1, spareMs: 1_500 };

/** Tracks the duration of recent appends to one journal. */
export class AppendPace {
  #unusableCount = 0;
  #slowCount = 0;
  #blockedMs = 0;
  #lastEndMs = 0;

  get isQuick(): boolean {
    return this.#slowCount < 2;
  }

  /**
   * Whether slow journal appends have blocked this process for so long that they delay other members' writes. `ALLOWED`
   * sets the threshold. The value stays true until an append is fast.
   */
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
