// Detects that this machine has slept. Map keys age by the monotonic clock, which stops during sleep. A jump of the
// wall clock may mean either a sleep or a clock adjustment. To distinguish the two, we compare our monotonic clock with
// that of a remote process that we already knew before the jump. If we slept, the remote clock has advanced further
// than ours.

import { setLatest } from "../../base/core/collections/latest-entries.js";
import { MAX_CLOCK_ERROR_MS } from "../../base/core/members/own-record.js";

/**
 * If two clocks diverge by less than `CLOCK_SLACK_MS` plus `DRIFT` times the elapsed time, the difference is attributed
 * to network delay and clock drift.
 */
export const CLOCK_SLACK_MS = 1_000;
const DRIFT = 0.001;
/**
 * After a forward jump of the wall clock, how long to wait for a clock reading from a remote process that we knew
 * before the jump. If none arrives, the jump is treated as a sleep of this machine.
 */
const DOUBT_MS = 10_000;

/** The callbacks of `SleepWatch`. Both apply to the entries that were written before `beforeMs`. */
export interface SleepListener {
  /**
   * Called when this machine may have slept, so the ages of the map entries written before `beforeMs` may be too low.
   */
  onDoubt(beforeMs: number): void;
  onSlept(forMs: number, beforeMs: number): void;
}

/** Detects whether this peer slept, and for how long. */
export class SleepWatch {
  readonly #listener: SleepListener;
  readonly #maxProcesses: number;
  /**
   * The clock offset of each remote process. `leadMs` is how far that process's monotonic clock is ahead of ours,
   * measured by its least delayed frame. `heardAtMs` is when its last frame arrived.
   */
  readonly #clocks = new Map<number, { leadMs: number; readonly heardAtMs: number }>();
  /**
   * The latest wall-clock jump or detected sleep. `jumpMs` is the size of the jump. It is reset to 0 as soon as a known
   * remote process's clock reading shows whether this machine slept.
   */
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
    // Report a possible sleep only if we know a remote process whose clock can confirm it or rule it out. After the
    // report, this peer sends map entries without their ages until that question is settled. If it were never settled,
    // a new member would drop keys that this peer keeps.
    if (byMs > 0 && this.#clocks.size > 0) this.#listener.onDoubt(atMs);
  }

  /**
   * Records a reading of a remote process's monotonic clock. Returns the estimated delay of the frame that carried the
   * reading, in milliseconds, relative to that process's fastest frame. On a new link, the stored offset between the
   * two clocks is reset, because the remote machine may have slept.
   */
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
    // No remote clock has confirmed whether the wall-clock jump was a sleep, so assume that it was. A peer that has
    // never heard from another process assumes this only if the jump is too large to be a clock error, because no other
    // peer could restore keys that it expires by mistake.
    const isAlone = this.#clocks.size === 0;
    if (jumpMs > (isAlone ? MAX_CLOCK_ERROR_MS : 0)) this.#onSlept(jumpMs, atMs);
  }

  #onSlept(forMs: number, beforeMs: number): void {
    for (const clock of this.#clocks.values()) clock.leadMs += forMs;
    this.#listener.onSlept(forMs, beforeMs);
    this.#listener.onDoubt(beforeMs);
  }
}
