// Limits the bytes in flight when a shard's copy is transferred in batches (pages), so that calls do not queue behind
// the transfer for long. Without this limit, calls time out while a shard is copied over a slow link.
//
// The link's rate is estimated from the intervals between acknowledgements, not from their latency. Latency would be
// misleading: a busy member acknowledges late, but acknowledges several pages at once, and a smaller window would only
// slow the transfer down.

/** The queueing delay that a copy transfer's flow-control window may add on top of one round trip. */
const QUEUE_MS = 50;
/**
 * The minimum number of acknowledged bytes in one sample of the link's rate. A sample must span more than one frame on
 * a slow link, because all data in a frame is acknowledged at the same moment.
 */
const SAMPLE_BYTES = 48_000;
/**
 * The minimum flow-control window of a copy transfer. It is large enough for two rate samples, because only data that
 * is sent back to back can show that the link has become faster.
 */
const MIN_WINDOW_BYTES = 2 * SAMPLE_BYTES;
/** The rate estimate is the maximum of this many recent samples. */
const SAMPLES = 8;

/** Sizes the flow-control window for copy transfers on one channel, from the link's measured rate. */
export class LinkPace {
  /** The most recent samples of the link's rate, in bytes per millisecond. */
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

  /** Whether the link's measured throughput is high enough for a send window above `MIN_WINDOW_BYTES`. */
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
