// How many bytes of pages may be under way on a link, so that calls do not queue behind them for long.
// Without it, calls time out while a shard is copied over a slow link.
//
// It takes the link's rate from the spacing of acknowledgements. Their delay would mislead: a busy member answers late,
// but several pages at once, and fewer pages would only slow its transfer down.

/** What is under way beyond a round trip takes the link this long. */
const QUEUE_MS = 50;
/** More than a frame of a slow link, whose pages are acknowledged together. */
const SAMPLE_BYTES = 48_000;
/** Only two samples in a row show that the link has become faster. */
const LEAST_BYTES = 2 * SAMPLE_BYTES;
/** The best of this many samples counts. */
const SAMPLES = 8;

/** The pace of one channel's pages. */
export class LinkPace {
  /** In bytes per millisecond. */
  readonly #rates: number[] = [];
  #leastRoundTripMs = Infinity;
  #sampleBytes = 0;
  #sampleMs = 0;
  #acknowledgedAtMs = 0;

  get windowBytes(): number {
    if (this.#rates.length === 0) return LEAST_BYTES;
    return Math.max(LEAST_BYTES, Math.max(...this.#rates) * (this.#leastRoundTripMs + QUEUE_MS));
  }

  /** Whether it has been seen to carry more than the least window. */
  get isFast(): boolean {
    return this.windowBytes > LEAST_BYTES;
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
