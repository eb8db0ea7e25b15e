// Measures how long the application's event loop is blocked, for the log, the metrics and `gossip doctor`.
//
// The measurement must not add wake-ups to an idle peer, so blocked periods are detected from the lateness of timers
// that run anyway. Those timers fire about once a second, so they miss the beginning of a blocked period. A faster
// sampling timer also runs for as long as somebody reads the event loop delay.

import { StallMeter } from "../base/core/timing/stall-meter.js";
import type { KindLogger } from "../base/logger.js";
import type { Clock } from "../base/time/clock.js";
import { pause } from "../base/time/timeouts.js";

/**
 * The interval between samples of the event loop delay. Each sample wakes the process, and a 10 ms interval would be
 * most of an idle agent's CPU cost.
 */
const SAMPLE_MS = 50;
/**
 * The length of one window of event loop delay samples. The reported percentile uses the current and the previous
 * window, which together cover up to a minute.
 */
const WINDOW_MS = 30_000;
/**
 * Sampling of the event loop delay stops if nobody has read the delay for this long. This is longer than a typical
 * metrics scrape interval.
 */
const UNREAD_MS = 300_000;
/** The event loop counts as blocked only if a timer fires at least this late. */
const MIN_BLOCK_MS = 200;
/** If the event loop is blocked for at least this long at a stretch, that is logged immediately. */
const LONG_BLOCK_MS = 1_000;
/**
 * When shorter periods with a blocked event loop add up to this total, they are logged and `gossip doctor` reports
 * them. The metrics alert uses the same threshold.
 */
export const NOTABLE_BLOCKS_MS = 2_000;
/** How long a period with a blocked event loop counts as recent. */
export const RECENT_BLOCKS_MS = 600_000;

/** A summary of several periods in which the event loop was blocked. */
export interface Blocks {
  readonly count: number;
  readonly totalMs: number;
  readonly longestMs: number;
}

interface Block {
  readonly endMs: number;
  readonly durationMs: number;
}

/** Tracks the delay of one peer's event loop, and the periods in which it was blocked. */
export class EventLoopWatch {
  /** The total time for which the event loop has been blocked since the peer started. */
  blockedMs = 0;
  readonly #clock: Clock;
  readonly #logger: KindLogger;
  readonly #address: string;
  readonly #stalls = new StallMeter(MIN_BLOCK_MS);
  #blocks: Block[] = [];
  #loggedUntilMs = Number.NEGATIVE_INFINITY;
  #isStopped = false;
  #cancelSample: (() => void) | undefined;
  #sampleDueAtMs = Number.POSITIVE_INFINITY;
  #sampleUntilMs = 0;
  #window = { startMs: 0, delaysMs: [] as number[], previousP99Ms: 0 };

  constructor(clock: Clock, logger: KindLogger, address: string) {
    this.#clock = clock;
    this.#logger = logger;
    this.#address = address;
  }

  /**
   * The 99th percentile of the event loop delay in the last 30 to 60 seconds. Sampling starts with the first read,
   * which returns 0.
   */
  get p99Ms(): number {
    this.#sampleFor(UNREAD_MS);
    return Math.max(this.#window.previousP99Ms, p99Of(this.#window.delaysMs));
  }

  /** Samples the delay for a while, and returns the longest block in that time, or 0. */
  async longestBlockMs(forMs: number, signal: AbortSignal): Promise<number> {
    const beganAtMs = this.#clock.now();
    this.#sampleFor(forMs);
    await pause(this.#clock, forMs, signal);
    // The sample's timer may be overdue too, and not have run yet.
    this.onLate(0);
    return this.#blocksAfter(beganAtMs).longestMs;
  }

  get recentBlocks(): Blocks {
    return this.#blocksAfter(this.#clock.now() - RECENT_BLOCKS_MS);
  }

  /** Records that a timer fired `lateMs` late, because the event loop was blocked. */
  onLate(lateMs: number): void {
    const now = this.#clock.now();
    const durationMs = this.#stalls.measure(Math.min(now - lateMs, this.#sampleDueAtMs), now);
    if (durationMs === 0 || this.#isStopped) return;
    this.blockedMs += durationMs;
    this.#blocks = this.#blocks.filter(({ endMs }) => now - endMs < RECENT_BLOCKS_MS);
    this.#blocks.push({ endMs: now, durationMs });
    this.#log(durationMs, now);
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelSample?.();
  }

  #log(latestMs: number, now: number): void {
    const isLong = latestMs >= LONG_BLOCK_MS;
    const { count, totalMs } = isLong
      ? { count: 1, totalMs: Math.round(latestMs) }
      : this.#blocksAfter(this.#loggedUntilMs);
    if (!isLong && totalMs < NOTABLE_BLOCKS_MS) return;
    this.#loggedUntilMs = now;
    const duration = `at least ${(totalMs / 1_000).toFixed(1)} s${isLong ? "" : `, in ${count} blocks`}`;
    const message = `this process did not run for ${duration}: its event loop was blocked, or it was paused or short of CPU`;
    const fields = { address: this.#address, blockedMs: totalMs, blocks: count };
    this.#logger.warn(fields, message, "event-loop-blocked");
  }

  #blocksAfter(sinceMs: number): Blocks {
    const all = this.#blocks.filter(({ endMs }) => endMs > sinceMs).map((each) => each.durationMs);
    return {
      count: all.length,
      totalMs: Math.round(all.reduce((sum, each) => sum + each, 0)),
      longestMs: Math.round(Math.max(0, ...all)),
    };
  }

  #sampleFor(durationMs: number): void {
    const now = this.#clock.now();
    this.#sampleUntilMs = Math.max(this.#sampleUntilMs, now + durationMs);
    if (this.#cancelSample !== undefined || this.#isStopped) return;
    this.#window = { startMs: now, delaysMs: [], previousP99Ms: 0 };
    this.#scheduleSample();
  }

  #scheduleSample(): void {
    this.#sampleDueAtMs = this.#clock.now() + SAMPLE_MS;
    this.#cancelSample = this.#clock.setTimer(() => this.#sample(), SAMPLE_MS);
  }

  #sample(): void {
    const now = this.#clock.now();
    const delayMs = Math.max(0, now - this.#sampleDueAtMs);
    const { startMs, delaysMs } = this.#window;
    delaysMs.push(delayMs);
    if (now - startMs >= WINDOW_MS)
      this.#window = { startMs: now, delaysMs: [], previousP99Ms: p99Of(delaysMs) };
    this.#cancelSample = undefined;
    this.#sampleDueAtMs = Number.POSITIVE_INFINITY;
    if (now < this.#sampleUntilMs) this.#scheduleSample();
    this.onLate(delayMs);
  }
}

function p99Of(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.ceil(0.99 * values.length) - 1] ?? 0;
}
