// Counts recent events by key.

import { setLatest } from "./latest-entries.js";

/** What is often, and of how many it is remembered. */
export interface RecurrenceOptions {
  /** Times within `withinMs` that are often. */
  readonly often: number;
  readonly withinMs: number;
  /** Of more subjects than that, those to whom it happened longest ago are forgotten. */
  readonly maxSubjects: number;
}

/** Tells to whom something happens often. */
export class RecentCounts {
  readonly #options: RecurrenceOptions;
  readonly #atMs = new Map<string, readonly number[]>();

  constructor(options: RecurrenceOptions) {
    this.#options = options;
  }

  /** It happened to `subject` once more. */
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
