// Paces the registry's outgoing traffic. A change or confirmation can cause a frame on every link of the overlay, so
// while many members write at the same time, their changes are batched into shared frames. While only a few members
// write, changes are sent immediately, however frequent they are.
//
// The pause between batches grows with local CPU load. When a member stalls, moving its shards causes more registry
// traffic, which at a fixed send rate would cause more stalls. The pause also grows when neighbours answer slowly,
// because traffic from healthy members would otherwise keep an overloaded machine overloaded.

import { setLatest } from "../../base/core/collections/latest-entries.js";

/**
 * The registry counts as busy, and pauses between batches, when at least this many members are recently active. A
 * member is recently active if it wrote an entry or requested a confirmation in a recent time window. The window is
 * {@link BUSY_PAUSES} times as long as one pause.
 */
const BUSY_OWNERS = 4;
const BUSY_PAUSES = 10;
/**
 * The bounds of the pause between two batches of a busy registry. Slow neighbours can extend the pause further, up to
 * `MAX_BACKLOG_MS`.
 */
const MIN_PAUSE_MS = 20;
const MAX_PAUSE_MS = 500;
/**
 * The pause between batches grows when timers fire late. Lateness up to this value is ignored, because it also occurs
 * on a healthy machine.
 */
const USUAL_DELAY_MS = 10;
/**
 * When a batch is sent late, the pause between batches moves towards a target value. The target is this multiple of the
 * lateness beyond `USUAL_DELAY_MS`.
 */
const PAUSE_PER_DELAY = 24;
/**
 * When a batch is sent late, the pause between batches grows only this fraction of the way to its new target. The rise
 * is gradual because a single garbage collection may have caused the delay.
 */
const RISE = 1 / 8;
/**
 * The time over which the pause between batches shrinks back after the load has fallen. The decay is by time and not
 * per batch, because a batch triggered by an incoming frame is never late and so says nothing about the load.
 */
const FALL_MS = 2_000;
/**
 * The minimum pause between registry batches, per member of the cluster, while this peer's batches go to a seed. The
 * pause scales with the cluster's size because every member may be sending to the same seed.
 */
const SEED_PAUSE_PER_MEMBER_MS = 0.25;
/**
 * A neighbour counts as backlogged if it takes at least this long to answer a fetch of registry entries. Healthy
 * neighbours answer immediately.
 */
const MIN_BACKLOG_MS = 400;
const MAX_BACKLOG_MS = 2_000;
/**
 * How long a neighbour's slow answer keeps affecting the pause between batches, as a multiple of that answer's response
 * time.
 */
const BACKLOG_MEMORY = 5;
/**
 * The number of neighbours that must answer slowly before the pause between batches grows. One slow neighbour is not
 * enough, because a longer pause would delay the registry traffic that moves that neighbour's work to other members.
 */
const SLOW_NEIGHBOURS = 2;
/**
 * After an urgent change, batches are sent without a pause for this long, so that the confirmation of the change is not
 * delayed either.
 */
const HURRY_MS = 200;
/**
 * Urgent changes normally skip the pause between batches. If the pause is longer than this, the machine is overloaded,
 * and urgent changes wait too.
 */
const MAX_LIFTED_PAUSE_MS = 2 * MIN_PAUSE_MS;
/**
 * With at least this many other members, even urgent changes wait for the pause between batches. Without this limit,
 * many members starting together would send too many frames.
 */
const MAX_HURRIED_MEMBERS = 64;

/** Decides when a peer may send its next batch of changes, announcements and confirmations. */
export class Batching {
  /** The earliest time for the next batch. */
  nextAtMs = Number.NEGATIVE_INFINITY;
  #pauseMs = MIN_PAUSE_MS;
  #seedPauseMs = 0;
  #hurriesUntilMs = Number.NEGATIVE_INFINITY;
  #sentAtMs = Number.NEGATIVE_INFINITY;
  /**
   * When each of the most recently active members last wrote a registry entry or requested a confirmation, oldest
   * first.
   */
  readonly #activeAtMs = new Map<string, number>();
  /**
   * The neighbours that were most recently slow to answer our request for registry entries. `lengthMs` is how long the
   * answer took, and `untilMs` is when that measurement expires.
   */
  readonly #backlogs = new Map<string, { readonly lengthMs: number; readonly untilMs: number }>();

  onActive(owner: string, now: number): void {
    setLatest(this.#activeAtMs, owner, now, BUSY_OWNERS);
  }

  /**
   * Sends batches without a pause for the next `HURRY_MS`, because a caller is waiting for a change to be confirmed. It
   * has no effect in a large cluster or on an overloaded machine.
   */
  hurry(otherMembers: number, now: number): void {
    if (otherMembers >= MAX_HURRIED_MEMBERS) return;
    this.#hurriesUntilMs = now + HURRY_MS;
    if (this.#isHurried(now)) this.nextAtMs = Math.min(this.nextAtMs, now);
  }

  /** Records how long a neighbour took to answer our request for registry entries. */
  onAnswered(address: string, askedAtMs: number, now: number): void {
    const lengthMs = Math.min(now - askedAtMs, MAX_BACKLOG_MS);
    if (lengthMs >= MIN_BACKLOG_MS) {
      const untilMs = now + BACKLOG_MEMORY * lengthMs;
      setLatest(this.#backlogs, address, { lengthMs, untilMs }, SLOW_NEIGHBOURS);
    } else if (this.#backlogs.delete(address)) {
      this.nextAtMs = Math.min(this.nextAtMs, now + this.pauseMs(now));
    }
  }

  /**
   * Sets the number of members that may be sending registry batches to the same seed as this peer. Pass 0 if this peer
   * sends to no seed. The pause between batches grows with this number.
   */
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

  /** Returns the current pause between batches. Some of the registry's other delays are multiples of it. */
  pauseMs(now: number): number {
    return this.isBusy(now) ? this.#busyPauseMs(now) : MIN_PAUSE_MS;
  }

  /**
   * Adjusts the pause between batches according to how late the batch just sent was. `readyAtMs` is when the oldest
   * item of that batch became ready to send.
   */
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
