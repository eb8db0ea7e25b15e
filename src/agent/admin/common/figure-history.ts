// Keeps a history of statistics for clients that connect later, because the minutes before an incident matter most. A
// sample is a few numbers in memory, and the number of samples is bounded.

import { randomBytes } from "node:crypto";
import { clearTimeout, setTimeout } from "gossip/internal/peer.js";
import { WatchBuffer } from "./watch-buffer.js";

/** The sampling period while a client is watching. */
const SAMPLE_PERIOD_MS = 1_000;
/** The number of samples in the fine-grained history: ten minutes at one sample per second. */
const MAX_SAMPLES = 600;
/**
 * The sampling period while no client is watching. One sample per period is also kept in the longer, coarse history.
 */
const COARSE_PERIOD_MS = 10_000;
/** The number of samples in the coarse history: one hour at one sample per ten seconds. */
const MAX_COARSE_SAMPLES = 360;
/** How long a client counts as watching after its last request. */
const WATCHING_MS = 5_000;

interface FigureSample {
  readonly atMs: number;
  readonly values: readonly number[];
}

/**
 * Reads the current statistics. Statistics that need continuous measurement, such as the event-loop delay, are read
 * only while a client is watching.
 */
type ReadFigures = (isWatched: boolean) => readonly number[];

/** Past samples, oldest first, and the cursor to resume from. */
export interface SamplePage {
  readonly samples: readonly FigureSample[];
  readonly cursor: string;
}

/** Keeps samples of the peer's statistics for at least the last hour. */
export class FigureHistory {
  readonly #read: ReadFigures;
  readonly #latest: WatchBuffer<FigureSample>;
  readonly #coarse: WatchBuffer<FigureSample>;
  /**
   * The total time by which the wall clock has been set back. It is added to timestamps when they are stored and
   * subtracted when they are reported, so that each sample keeps its true age.
   */
  #setBackMs = 0;
  #takenAtMs = Number.NEGATIVE_INFINITY;
  #coarseAtMs = Number.NEGATIVE_INFINITY;
  /** How many more samples to take every `SAMPLE_PERIOD_MS`, before sampling slows to every `COARSE_PERIOD_MS`. */
  #fastSamplesLeft = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(read: ReadFigures) {
    const epoch = randomBytes(6).toString("hex");
    this.#read = read;
    this.#latest = new WatchBuffer(epoch, MAX_SAMPLES);
    this.#coarse = new WatchBuffer(epoch, MAX_COARSE_SAMPLES);
  }

  /** Takes a sample now, and then periodically. */
  start(): void {
    clearTimeout(this.#timer);
    this.take(Date.now());
    const periodMs = this.#fastSamplesLeft > 0 ? SAMPLE_PERIOD_MS : COARSE_PERIOD_MS;
    this.#timer = setTimeout(() => this.start(), periodMs).unref();
  }

  stop(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  /** Takes one sample at the wall-clock time `nowMs`. */
  take(nowMs: number): void {
    if (nowMs + this.#setBackMs <= this.#takenAtMs) {
      this.#setBackMs = this.#takenAtMs + SAMPLE_PERIOD_MS - nowMs;
    }
    this.#takenAtMs = nowMs + this.#setBackMs;
    const isCoarse = this.#takenAtMs - this.#coarseAtMs > COARSE_PERIOD_MS - SAMPLE_PERIOD_MS / 2;
    if (isCoarse) this.#coarseAtMs = this.#takenAtMs;
    const sample = { atMs: this.#takenAtMs, values: this.#read(this.#fastSamplesLeft > 0) };
    if (isCoarse) this.#coarse.append(sample);
    this.#latest.append(sample);
    this.#fastSamplesLeft = Math.max(0, this.#fastSamplesLeft - 1);
  }

  /** Returns the samples after `cursor`, or all samples if the cursor is empty, too old, or from another agent. */
  since(cursor: string): SamplePage {
    const wasIdle = this.#fastSamplesLeft === 0;
    this.#fastSamplesLeft = WATCHING_MS / SAMPLE_PERIOD_MS;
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
