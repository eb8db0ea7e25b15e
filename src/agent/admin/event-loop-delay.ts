// How late the process gets to what it has to do, over the last minute.

import { type IntervalHistogram, monitorEventLoopDelay } from "node:perf_hooks";
import { clearInterval, setInterval } from "gossip/internal/peer.js";

/**
 * How often a timer looks; what it finds beyond that is the delay. Each look wakes the process: every
 * 10 ms that was most of what an agent at rest cost.
 */
const RESOLUTION_MS = 50;
/** Two of them are a minute: the one before, and the present one. */
const WINDOW_MS = 30_000;

/** It stops measuring after so many windows in which nobody looked: longer than scrapers wait. */
const UNSEEN_WINDOWS = 10;

/** Measures from the first look on, for as long as somebody looks. */
export class EventLoopDelay {
  readonly #histogram: IntervalHistogram = monitorEventLoopDelay({ resolution: RESOLUTION_MS });
  #timer: NodeJS.Timeout | undefined;
  #unseenWindows = 0;
  #beforeMs = 0;

  /** The 99th percentile of the last 30 to 60 seconds, in milliseconds; 0 at the first look. */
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
