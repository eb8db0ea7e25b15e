// What the figures were, for who comes to look later: in an incident the minutes before are what one
// wants to see. A sample is a few numbers in memory, and their count is bounded.

import { randomBytes } from "node:crypto";
import { clearTimeout, setTimeout } from "gossip/internal/peer.js";
import { WatchBuffer } from "./watch-buffer.js";

/** How often the figures are read while somebody looks. */
const SAMPLE_PERIOD_MS = 1_000;
/** How many samples are kept: ten minutes of them. */
const MAX_SAMPLES = 600;
/** How often they are read while nobody looks; one sample of each such time is kept for longer. */
const COARSE_PERIOD_MS = 10_000;
/** How many of those are kept: an hour of them. */
const MAX_COARSE_SAMPLES = 360;
/** Who asked so long ago may still look. */
const LOOKING_MS = 5_000;

/** The figures at one time. */
interface FigureSample {
  readonly atMs: number;
  readonly values: readonly number[];
}

/** Reads the figures; those that cost something all the time only while somebody looks. */
type ReadFigures = (isLookedAt: boolean) => readonly number[];

/** What is told of the past, oldest first, and where to go on after it. */
export interface ToldSamples {
  readonly samples: readonly FigureSample[];
  readonly cursor: string;
}

/** Keeps the figures of the last hour. */
export class FigureHistory {
  readonly #read: ReadFigures;
  readonly #latest: WatchBuffer<FigureSample>;
  readonly #coarse: WatchBuffer<FigureSample>;
  /**
   * By how much the time of day was set back, in all. Samples are kept without that, so that what was a
   * minute ago is told as a minute ago by the new time too.
   */
  #setBackMs = 0;
  #takenAtMs = Number.NEGATIVE_INFINITY;
  #coarseAtMs = Number.NEGATIVE_INFINITY;
  /** Samples that are still taken for the last one who asked. */
  #looks = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(read: ReadFigures) {
    const epoch = randomBytes(6).toString("hex");
    this.#read = read;
    this.#latest = new WatchBuffer(epoch, MAX_SAMPLES);
    this.#coarse = new WatchBuffer(epoch, MAX_COARSE_SAMPLES);
  }

  /** Takes a sample now, and from now on. */
  start(): void {
    clearTimeout(this.#timer);
    this.take(Date.now());
    const periodMs = this.#looks > 0 ? SAMPLE_PERIOD_MS : COARSE_PERIOD_MS;
    this.#timer = setTimeout(() => this.start(), periodMs).unref();
  }

  stop(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  /** Takes one sample, at that time of day. */
  take(nowMs: number): void {
    if (nowMs + this.#setBackMs <= this.#takenAtMs) {
      this.#setBackMs = this.#takenAtMs + SAMPLE_PERIOD_MS - nowMs;
    }
    this.#takenAtMs = nowMs + this.#setBackMs;
    const isCoarse = this.#takenAtMs - this.#coarseAtMs > COARSE_PERIOD_MS - SAMPLE_PERIOD_MS / 2;
    if (isCoarse) this.#coarseAtMs = this.#takenAtMs;
    const sample = { atMs: this.#takenAtMs, values: this.#read(this.#looks > 0) };
    if (isCoarse) this.#coarse.append(sample);
    this.#latest.append(sample);
    this.#looks = Math.max(0, this.#looks - 1);
  }

  /** What came after that cursor; all that is kept where it is empty, or too old, or of another agent. */
  since(cursor: string): ToldSamples {
    const wasIdle = this.#looks === 0;
    this.#looks = LOOKING_MS / SAMPLE_PERIOD_MS;
    if (wasIdle && this.#timer !== undefined) this.start();
    const log = this.#latest;
    const position = log.positionOf(cursor) ?? -1;
    const latest = log.since(position);
    const [first] = latest;
    const older =
      position >= log.begin || first === undefined
        ? []
        : this.#coarse.since(0).filter(({ atMs }) => atMs < first.atMs);
    const samples = [...older, ...latest].map(({ atMs, values }) => {
      return { atMs: atMs - this.#setBackMs, values };
    });
    return { samples, cursor: log.cursorOf(log.end) };
  }
}
