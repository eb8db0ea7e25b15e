// Keys age by the monotonic clock, which stands still while a machine sleeps. A jump of the time of day cannot tell a
// sleep from a clock that was set, but the monotonic clock of a process that we knew before can: it ran on.

import { setLatest } from "../../base/core/latest-entries.js";
import { MAX_CLOCK_ERROR_MS } from "../../base/core/own-record.js";

/** Clocks that move apart by less than this, and a thousandth of the time, only show delays and drift. */
export const CLOCK_SLACK_MS = 1_000;
const DRIFT = 0.001;
/** A jump ahead counts as a sleep if no known process speaks within this time. */
const DOUBT_MS = 10_000;

/** What the watch does to the entries that were written before `beforeMs`. */
export interface SleepListener {
  /** Their ages may be too low. */
  onDoubt(beforeMs: number): void;
  onSlept(forMs: number, beforeMs: number): void;
}

/** Finds out whether, and how long, this peer slept. */
export class SleepWatch {
  readonly #listener: SleepListener;
  readonly #maxProcesses: number;
  /** By process: the lead of its clock in its quickest frame, and when it last spoke. */
  readonly #clocks = new Map<number, { leadMs: number; readonly heardAtMs: number }>();
  /** The latest jump or sleep, and the part of the jump that nobody has explained. */
  #event: { readonly atMs: number; readonly untilMs: number; jumpMs: number } | undefined;

  constructor(listener: SleepListener, maxProcesses: number) {
    this.#listener = listener;
    this.#maxProcesses = maxProcesses;
  }

  get nextAtMs(): number {
    return this.#event?.untilMs ?? Number.POSITIVE_INFINITY;
  }

  onJump(byMs: number, now: number): void {
    const { atMs = now, jumpMs = 0 } = this.#event ?? {};
    this.#event = { atMs, untilMs: now + DOUBT_MS, jumpMs: jumpMs + byMs };
    // Without a process that could settle the doubt, a newcomer would only drop keys that this peer keeps.
    if (byMs > 0 && this.#clocks.size > 0) this.#listener.onDoubt(atMs);
  }

  /** Returns by how much the frame seems late. A new link starts afresh, because the other end may have slept. */
  onClock(process: number, clockMs: number, isNewLink: boolean, now: number): number {
    const known = this.#clocks.get(process);
    const leadMs = clockMs - now;
    if (known !== undefined) {
      const sleptMs = leadMs - known.leadMs;
      if (sleptMs > CLOCK_SLACK_MS + DRIFT * (now - known.heardAtMs)) {
        this.#event ??= { atMs: known.heardAtMs, untilMs: now + DOUBT_MS, jumpMs: 0 };
        this.#onSlept(sleptMs, this.#event.atMs);
      }
      if (this.#event !== undefined) this.#event.jumpMs = 0;
    }
    const bestMs = isNewLink ? leadMs : Math.max(leadMs, known?.leadMs ?? leadMs);
    setLatest(this.#clocks, process, { leadMs: bestMs, heardAtMs: now }, this.#maxProcesses);
    return bestMs - leadMs;
  }

  update(now: number): void {
    if (this.#event === undefined || now < this.#event.untilMs) return;
    const { atMs, jumpMs } = this.#event;
    this.#event = undefined;
    // A peer that was always alone could get nothing back, so it believes only a jump that no clock error explains.
    const isAlone = this.#clocks.size === 0;
    if (jumpMs > (isAlone ? MAX_CLOCK_ERROR_MS : 0)) this.#onSlept(jumpMs, atMs);
  }

  #onSlept(forMs: number, beforeMs: number): void {
    for (const clock of this.#clocks.values()) clock.leadMs += forMs;
    this.#listener.onSlept(forMs, beforeMs);
    this.#listener.onDoubt(beforeMs);
  }
}
