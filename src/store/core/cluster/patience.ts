// Stretches the waits for other members while several of them answer late. One slow member is sick, and is replaced. But
// in an overloaded cluster each replacement is more work, and makes the next member late.

import { setLatest } from "../../../base/core/latest-entries.js";

/** A member is late after this many ticks. */
const LATE_TICKS = 3;
/** An overload lasts while two members have been late within this time. */
const OVERLOAD = { members: 2, withinMs: 1_000 };
const MAX_FACTOR = 8;
/** The answers that follow one pause or split come together, and count once. */
const RISE = { factor: 1.5, everyMs: 250 };
const HALF_LIFE_MS = 5_000;

/** The patience of one peer, for all its stores. */
export class Patience {
  #factor = 1;
  #roseAtMs = Number.NEGATIVE_INFINITY;
  /** When each of the latest late members was so, oldest first. */
  readonly #lateAtMs = new Map<string, number>();
  #overloadedUntilMs = Number.NEGATIVE_INFINITY;

  factorAt(now: number): number {
    if (now >= this.#overloadedUntilMs) return 1;
    return Math.max(1, this.#factor / 2 ** ((now - this.#roseAtMs) / HALF_LIFE_MS));
  }

  /** The member has owed an answer for that many stretched ticks. */
  onWaiting(address: string, ticks: number, now: number): void {
    if (ticks * this.factorAt(now) < LATE_TICKS) return;
    setLatest(this.#lateAtMs, address, now, OVERLOAD.members);
    const [oldestAtMs = now] = this.#lateAtMs.values();
    if (this.#lateAtMs.size === OVERLOAD.members)
      this.#overloadedUntilMs = oldestAtMs + OVERLOAD.withinMs;
  }

  /** Only an answer shows that a member was slow, and not dead. */
  onAnswered(address: string, ticks: number, now: number): void {
    this.onWaiting(address, ticks, now);
    if (ticks < LATE_TICKS || now >= this.#overloadedUntilMs) return;
    if (now - this.#roseAtMs < RISE.everyMs) return;
    this.#factor = Math.min(MAX_FACTOR, RISE.factor * this.factorAt(now));
    this.#roseAtMs = now;
  }
}
