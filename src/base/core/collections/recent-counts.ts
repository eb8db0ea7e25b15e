// Counts recent events by key.

import { setLatest } from "./latest-entries.js";

/** The threshold for "often", and the number of subjects to track. */
export interface RecurrenceOptions {
  /** The number of events within `withinMs` that counts as often. */
  readonly often: number;
  readonly withinMs: number;
  /** Beyond this number, the subject with the oldest last event is evicted. */
  readonly maxSubjects: number;
}

/** Finds the subjects that have frequent events. */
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
