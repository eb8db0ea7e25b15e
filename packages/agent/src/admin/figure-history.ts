// What the figures were, for who comes to look later: in an incident the minutes before are what one
// wants to see. A sample is a few numbers in memory, and their count is bounded.

import { randomBytes } from "node:crypto";
import { clearInterval, setInterval } from "gossip/internal/peer.js";
import { ChangeLog } from "./change-log.js";

/** How often the figures are read. */
const SAMPLE_PERIOD_MS = 1_000;
/** How many samples are kept: ten minutes of them. */
const MAX_SAMPLES = 600;
/** One sample of so many is kept for longer. */
const COARSE_EVERY = 10;
/** How many of those are kept: an hour of them. */
const MAX_COARSE_SAMPLES = 360;
/** Who asked so long ago may still look: each sample has all figures, and not each that is kept for longer. */
const LOOKING_MS = 5_000;

/** The figures at one time. */
interface FigureSample {
  readonly atMs: number;
  readonly values: readonly number[];
}

/** Reads the figures: all of them, or only those that cost next to nothing. */
type ReadFigures = (all: boolean) => readonly number[];

/** What is told of the past, oldest first, and where to go on after it. */
export interface ToldSamples {
  readonly samples: readonly FigureSample[];
  readonly cursor: string;
}

/** Keeps the figures of the last hour. */
export class FigureHistory {
  readonly #read: ReadFigures;
  readonly #latest: ChangeLog<FigureSample>;
  readonly #coarse: ChangeLog<FigureSample>;
  /**
   * By how much the time of day was set back, in all. Samples are kept without that, so that what was a
   * minute ago is told as a minute ago by the new time too.
   */
  #setBackMs = 0;
  #takenAtMs = Number.NEGATIVE_INFINITY;
  #askedAtMs = Number.NEGATIVE_INFINITY;
  #timer: NodeJS.Timeout | undefined;

  constructor(read: ReadFigures) {
    const epoch = randomBytes(6).toString("hex");
    this.#read = read;
    this.#latest = new ChangeLog(epoch, MAX_SAMPLES);
    this.#coarse = new ChangeLog(epoch, MAX_COARSE_SAMPLES);
  }

  /** Takes samples from now on. */
  start(): void {
    this.take(Date.now());
    this.#timer = setInterval(() => this.take(Date.now()), SAMPLE_PERIOD_MS);
    this.#timer.unref();
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  /** Takes one sample, at that time of day. */
  take(nowMs: number): void {
    if (nowMs + this.#setBackMs <= this.#takenAtMs) {
      this.#setBackMs = this.#takenAtMs + SAMPLE_PERIOD_MS - nowMs;
    }
    this.#takenAtMs = nowMs + this.#setBackMs;
    const isCoarse = this.#latest.end % COARSE_EVERY === 0;
    const isLookedAt = this.#takenAtMs - this.#askedAtMs < LOOKING_MS;
    const sample = { atMs: this.#takenAtMs, values: this.#read(isCoarse || isLookedAt) };
    if (isCoarse) this.#coarse.append(sample);
    this.#latest.append(sample);
  }

  /** What came after that cursor; all that is kept where it is empty, or too old, or of another agent. */
  since(cursor: string): ToldSamples {
    this.#askedAtMs = this.#takenAtMs;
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
