// How many slow steps run at once. The number grows while steps end in time, and shrinks when they queue behind
// each other, as for a small database pool.

const LEAST = 4;
/** Quicker steps gain nothing from company, and each shard that moves is paused. */
const QUICK_MS = 25;

/** The pace of one kind of step. */
export class Pace {
  running = 0;
  size: number;
  readonly #timeoutMs: number;
  #fastestMs = Number.POSITIVE_INFINITY;

  constructor(timeoutMs: number, size = LEAST) {
    this.#timeoutMs = timeoutMs;
    this.size = size;
  }

  get hasRoom(): boolean {
    return this.running < this.size;
  }

  /** Adapts to the duration of a step, up to `most` at once. */
  learn(durationMs: number, most = Number.POSITIVE_INFINITY): void {
    this.#fastestMs = Math.min(this.#fastestMs, durationMs);
    const usualMs = Math.max(this.#timeoutMs / 8, 1.5 * this.#fastestMs);
    const isLate = durationMs > Math.min(usualMs, this.#timeoutMs / 2);
    const change = isLate ? -1 : Number(durationMs > QUICK_MS);
    this.size = Math.max(LEAST, Math.min(most, this.size + change));
  }
}
