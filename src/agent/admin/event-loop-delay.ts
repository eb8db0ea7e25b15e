// Measures the event loop delay over the last minute.

import { type IntervalHistogram, monitorEventLoopDelay } from "node:perf_hooks";
import { clearInterval, setInterval } from "gossip/internal/peer.js";

/**
 * The sampling interval; any time beyond it is the delay. Each sample wakes the process: at 10 ms,
 * sampling was most of an idle agent's cost.
 */
const RESOLUTION_MS = 50;
/** The previous window and the current one together cover a minute. */
const WINDOW_MS = 30_000;

/** Measuring stops after this many windows without a read, which is longer than a scrape interval. */
const UNSEEN_WINDOWS = 10;

/** Measures from the first read, for as long as reads continue. */
export class EventLoopDelay {
  readonly #histogram: IntervalHistogram = monitorEventLoopDelay({ resolution: RESOLUTION_MS });
  #timer: NodeJS.Timeout | undefined;
  #unseenWindows = 0;
  #beforeMs = 0;

  /** The 99th percentile of the last 30 to 60 seconds, in milliseconds; 0 on the first read. */
  get p99Ms(): number {
    this.#unseenWindows = 0;
    this.#histogram.enable();
    this.#timer ??= setInterval(() => this.#turn(), WINDOW_MS).unref();
    return Math.max(this.#beforeMs, this.#presentMs());
  }

  stop(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
    this.#beforeMs = 0;
    this.#histogram.disable();
  }

  #turn(): void {
    this.#beforeMs = this.#presentMs();
    this.#histogram.reset();
    this.#unseenWindows += 1;
    if (this.#unseenWindows >= UNSEEN_WINDOWS) this.stop();
  }

  #presentMs(): number {
    return Math.max(0, this.#histogram.percentile(99) / 1_000_000 - RESOLUTION_MS);
  }
}
