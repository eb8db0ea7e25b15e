// Limits the bytes of pages in flight on a link, so that calls do not queue behind them for long. Without this limit,
// calls time out while a shard is copied over a slow link.
//
// The link's rate is estimated from the spacing of acknowledgements. Their latency would be misleading: a busy member
// acknowledges late, but several pages at once, and a smaller window would only slow its transfer down.

/** The queueing delay that the window may add on top of one round trip. */
const QUEUE_MS = 50;
/**
 * The minimum size of a rate sample. It exceeds one frame of a slow link, because the pages in such a frame are
 * acknowledged together.
 */
const SAMPLE_BYTES = 48_000;
/**
 * The minimum window. It fits two samples, because only back-to-back samples can show that the link has become faster.
 */
const MIN_WINDOW_BYTES = 2 * SAMPLE_BYTES;
/** The rate estimate is the maximum of this many recent samples. */
const SAMPLES = 8;

/** Estimates the window for one channel's pages. */
export class LinkPace {
  /** In bytes per millisecond. */
  readonly #rates: number[] = [];
  #leastRoundTripMs = Infinity;
  #sampleBytes = 0;
  #sampleMs = 0;
  #acknowledgedAtMs = 0;

  get windowBytes(): number {
    if (this.#rates.length === 0) return MIN_WINDOW_BYTES;
    return Math.max(
      MIN_WINDOW_BYTES,
      Math.max(...this.#rates) * (this.#leastRoundTripMs + QUEUE_MS),
    );
  }

  /** Whether the measured rate allows more than the minimum window. */
  get isFast(): boolean {
    return this.windowBytes > MIN_WINDOW_BYTES;
  }

  onAck(bytes: number, sentAtMs: number, now: number): void {
    this.#leastRoundTripMs = Math.min(this.#leastRoundTripMs, now - sentAtMs);
    this.#sampleBytes += bytes;
    this.#sampleMs += now - Math.max(sentAtMs, this.#acknowledgedAtMs);
    this.#acknowledgedAtMs = now;
    if (this.#sampleBytes < SAMPLE_BYTES) return;
    if (this.#rates.push(this.#sampleBytes / this.#sampleMs) > SAMPLES) this.#rates.shift();
    this.#sampleBytes = 0;
    this.#sampleMs = 0;
  }
}
