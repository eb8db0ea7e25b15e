// When the registry may send. A change or confirmation crosses every link of the overlay, so while many members write
// at once, theirs share frames. Those of a few members go at once, however frequent they are.
//
// The pace follows the CPU. A stall makes shards write and confirm, so at a fixed pace stalls would cause more stalls.
// It also follows the neighbours, or healthy members would keep an overloaded machine overloaded.

import { setLatest } from "../../base/core/latest-entries.js";

/** The registry is busy while this many members have written or asked within {@link BUSY_PAUSES}. */
const BUSY_OWNERS = 4;
const BUSY_PAUSES = 10;
/** The bounds of the pause between two batches of a busy registry. */
const MIN_PAUSE_MS = 20;
const MAX_PAUSE_MS = 500;
/** Timers are this late on a healthy machine too. */
const USUAL_DELAY_MS = 10;
/** The pause tends to this multiple of any further delay of a batch. */
const PAUSE_PER_DELAY = 24;
/** One late batch takes the pause only this part of the way, because it may be due to a garbage collection. */
const RISE = 1 / 8;
/** The pause falls with time, and not with each batch: one that a frame triggers is never late. */
const FALL_MS = 2_000;
/** A seed may hear from every member, so while we send to one the pause grows with the cluster. */
const SEED_PAUSE_PER_MEMBER_MS = 0.25;
/** A fetch is answered at once, so one that takes this long has waited in a backlog. */
const MIN_BACKLOG_MS = 400;
const MAX_BACKLOG_MS = 2_000;
/** A backlog counts for this multiple of its length. */
const BACKLOG_MEMORY = 5;
/** One slow neighbour must not hold up its own replacement. */
const SLOW_NEIGHBOURS = 2;
/** An urgent change lifts the pause for this time, so that its confirmation does not wait either. */
const HURRY_MS = 200;
/** A longer pause is a sign of overload, and is never lifted. */
const MAX_LIFTED_PAUSE_MS = 2 * MIN_PAUSE_MS;
/** In a larger cluster, members that start together would send too many frames. */
const MAX_HURRIED_MEMBERS = 64;

/** The pace of one peer's changes, announcements and confirmations. */
export class Batching {
  /** The earliest time for the next batch. */
  nextAtMs = Number.NEGATIVE_INFINITY;
  #pauseMs = MIN_PAUSE_MS;
  #seedPauseMs = 0;
  #hurriesUntilMs = Number.NEGATIVE_INFINITY;
  #sentAtMs = Number.NEGATIVE_INFINITY;
  /** When each of the latest owners was active, oldest first. */
  readonly #activeAtMs = new Map<string, number>();
  /** The latest neighbours that answered late. */
  readonly #backlogs = new Map<string, { readonly lengthMs: number; readonly untilMs: number }>();

  onActive(owner: string, now: number): void {
    setLatest(this.#activeAtMs, owner, now, BUSY_OWNERS);
  }

  /** A caller waits for the confirmation of a change. */
  hurry(otherMembers: number, now: number): void {
    if (otherMembers >= MAX_HURRIED_MEMBERS) return;
    this.#hurriesUntilMs = now + HURRY_MS;
    if (this.#isHurried(now)) this.nextAtMs = Math.min(this.nextAtMs, now);
  }

  /** A neighbour has answered a fetch. */
  onAnswered(address: string, askedAtMs: number, now: number): void {
    const lengthMs = Math.min(now - askedAtMs, MAX_BACKLOG_MS);
    if (lengthMs >= MIN_BACKLOG_MS) {
      const untilMs = now + BACKLOG_MEMORY * lengthMs;
      setLatest(this.#backlogs, address, { lengthMs, untilMs }, SLOW_NEIGHBOURS);
    } else if (this.#backlogs.delete(address)) {
      this.nextAtMs = Math.min(this.nextAtMs, now + this.pauseMs(now));
    }
  }

  /** The number of members that may send to a seed as we do; 0 if we send to none. */
  setSeedSenders(count: number): void {
    this.#seedPauseMs = Math.min(count * SEED_PAUSE_PER_MEMBER_MS, MAX_PAUSE_MS);
  }

  isBusy(now: number): boolean {
    const [oldestAtMs = now] = this.#activeAtMs.values();
    return (
      this.#activeAtMs.size === BUSY_OWNERS &&
      now - oldestAtMs < BUSY_PAUSES * this.#busyPauseMs(now)
    );
  }

  /** The unit of the registry's other waits. */
  pauseMs(now: number): number {
    return this.isBusy(now) ? this.#busyPauseMs(now) : MIN_PAUSE_MS;
  }

  /** A batch was sent, whose oldest part was ready at `readyAtMs`. */
  onSent(readyAtMs: number, now: number): void {
    const delayMs = now - Math.max(readyAtMs, this.nextAtMs) - USUAL_DELAY_MS;
    const aimMs = Math.min(Math.max(MIN_PAUSE_MS, PAUSE_PER_DELAY * delayMs), MAX_PAUSE_MS);
    const weight = aimMs > this.#pauseMs ? RISE : Math.min(1, (now - this.#sentAtMs) / FALL_MS);
    this.#pauseMs += weight * (aimMs - this.#pauseMs);
    this.#sentAtMs = now;
    if (this.isBusy(now) && !this.#isHurried(now)) this.nextAtMs = now + this.#busyPauseMs(now);
  }

  #isHurried(now: number): boolean {
    return now < this.#hurriesUntilMs && this.#busyPauseMs(now) <= MAX_LIFTED_PAUSE_MS;
  }

  #busyPauseMs(now: number): number {
    let backlogMs = this.#backlogs.size === SLOW_NEIGHBOURS ? MAX_BACKLOG_MS : 0;
    for (const { lengthMs, untilMs } of this.#backlogs.values())
      backlogMs = now < untilMs ? Math.min(backlogMs, lengthMs) : 0;
    return Math.max(this.#pauseMs, this.#seedPauseMs, backlogMs);
  }
}
