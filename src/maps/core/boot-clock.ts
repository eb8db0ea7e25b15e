// Saved keys get their ages from the time of day, which is often wrong at a boot, and is set soon after.
// So they are kept for some minutes, and are dated again if that happens.

import type { MapDelta } from "./map-frames.js";
import { CLOCK_SLACK_MS } from "./sleep-watch.js";

const CORRECTED_WITHIN_MS = 300_000;

/** The saved maps with a lifetime, while the clock that dated them may still be corrected. */
export class BootClock {
  readonly untilMs: number;
  /** Set while the clock is behind a saved stamp. Entries from before this time seem younger than they are. */
  tooYoungBeforeMs: number | undefined;
  readonly #saved: readonly MapDelta[];

  constructor(saved: readonly MapDelta[], wallMs: number, now: number) {
    this.#saved = saved;
    this.untilMs = now + CORRECTED_WITHIN_MS;
    if (this.#isBehind(wallMs)) this.tooYoungBeforeMs = now + 1;
  }

  /** The maps with their new ages, if the step may be a correction. Only a clock that was behind may expire keys. */
  onStep(byMs: number, wallMs: number, now: number): MapDelta[] {
    const mayBeCorrection = byMs < 0 || this.tooYoungBeforeMs !== undefined;
    if (!mayBeCorrection || this.#isBehind(wallMs)) return [];
    this.tooYoungBeforeMs = undefined;
    return this.#saved.map((delta) => ({
      ...delta,
      entries: delta.entries.map((entry) => ({
        ...entry,
        writtenAtMs: now - Math.max(0, wallMs - entry.ms),
      })),
    }));
  }

  #isBehind(wallMs: number): boolean {
    return this.#saved.some(({ entries }) =>
      entries.some(({ ms }) => ms > wallMs + CLOCK_SLACK_MS),
    );
  }
}
