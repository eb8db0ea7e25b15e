// Counts recent events by key.

import { setLatest } from "./latest-entries.js";

/**
 * Options of `RecentCounts`: how many events in what time window count as frequent, and how many subjects (keys) to
 * track.
 */
export interface RecurrenceOptions {
  /** `isOften` is true for a subject that has at least this many events within `withinMs`. */
  readonly often: number;
  readonly withinMs: number;
  /** The maximum number of subjects (keys) to track. Beyond it, the subject whose last event is oldest is evicted. */
  readonly maxSubjects: number;
}

/**
 * Counts events per subject (an arbitrary key) in a sliding time window, and reports whether a subject has reached a
 * threshold.
 */
export class RecentCounts {
  readonly #options: RecurrenceOptions;
  readonly #atMs = new Map<string, readonly number[]>();

  constructor(options: RecurrenceOptions) {
    this.#options = options;
  }

  /** Records one event for `subject`. */
  add(subject: string, now: number): void {
    const { often, maxSubjects } = this.#options;
    const latest = [...this.#lately(subject, now), now].slice(-often);
    setLatest(this.#atMs, subject, latest, maxSubjects);
  }

  isOften(subject: string, now: number): boolean {
    return this.#lately(subject, now).length >= this.#options.often;
  }

  #lately(subject: string, now: number): readonly number[] {
    const atMs = this.#atMs.get(subject) ?? [];
    return atMs.filter((each) => now - each < this.#options.withinMs);
  }
}
