// An adaptive concurrency limit for slow operations, such as opening shards. The limit grows while operations complete
// well within their timeout. It shrinks when they queue behind each other, as they do on a small database pool.

const MIN_CONCURRENCY = 4;
/**
 * Operations faster than this do not raise the concurrency limit, because they gain nothing from more concurrency. A
 * higher limit would only pause more shards at once, since a shard is paused while it moves.
 */
const QUICK_MS = 25;

/** The adaptive concurrency limit for one kind of operation, such as opening or fetching shards. */
export class AdaptiveConcurrency {
  running = 0;
  size: number;
  readonly #timeoutMs: number;
  #fastestMs = Number.POSITIVE_INFINITY;

  constructor(timeoutMs: number, size = MIN_CONCURRENCY) {
    this.#timeoutMs = timeoutMs;
    this.size = size;
  }

  get hasRoom(): boolean {
    return this.running < this.size;
  }

  /** Adjusts the concurrency limit after an operation that took `durationMs`. The limit does not grow beyond `most`. */
  learn(durationMs: number, most = Number.POSITIVE_INFINITY): void {
    this.#fastestMs = Math.min(this.#fastestMs, durationMs);
    const usualMs = Math.max(this.#timeoutMs / 8, 1.5 * this.#fastestMs);
    const isLate = durationMs > Math.min(usualMs, this.#timeoutMs / 2);
    const change = isLate ? -1 : Number(durationMs > QUICK_MS);
    this.size = Math.max(MIN_CONCURRENCY, Math.min(most, this.size + change));
  }
}
