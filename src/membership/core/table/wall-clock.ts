// A peer's wall clock: its start time plus the elapsed time. The peer validates other peers' timestamps against it,
// because a timestamp from the far future could never be superseded. The peer also checks this clock against other
// peers' clocks. If ours is behind, all their records appear to come from the far future, and if ours is ahead, our
// records appear that way to them.

import {
  MAX_CLOCK_ERROR_MS,
  MAX_GENERATION_LEAD_MS,
} from "../../../base/core/members/own-record.js";
import type { RejectionReason } from "../../../base/core/rejection.js";
import { SAME_CLOCK_MS, UNPROVEN_RETENTION_MS } from "../../../base/core/timing/native-timing.js";
import type { MemberRecord } from "./member-record.js";
import { MAX_COUNTER } from "./own-member.js";

/** Tombstones expire at multiples of this many minutes, so that all peers forget them at the same time. */
const EXPIRY_STEP_MINUTES = 10;
const MINUTE_MS = 60_000;
/**
 * A peer adopts other members' wall-clock time only if at least this many members have reported theirs, unless the peer
 * is alone or has evidence of its own for that time (see `WallClock.confirm`).
 */
export const FEWEST_CLOCKS = 3;
/** How far ahead of our clock a tombstone may expire. */
const MAX_EXPIRY_LEAD_MINUTES = 60 * 24 * 60;

/**
 * Rounds a tombstone's expiry time up to a multiple of `EXPIRY_STEP_MINUTES`. The result is capped to fit in 32 bits.
 */
export function sharedExpiry(minutes: number): number {
  const steps = Math.min(minutes, 2 ** 32 - EXPIRY_STEP_MINUTES) / EXPIRY_STEP_MINUTES;
  return Math.ceil(steps) * EXPIRY_STEP_MINUTES;
}

/** The time of day, in milliseconds and in minutes since 2024. */
export class WallClock {
  /** Our wall-clock time minus the core's monotonic time. */
  #offsetMs: number;
  /**
   * The system clock's time minus this peer's monotonic time. It tracks the system clock even when that clock is known
   * to be wrong.
   */
  #systemOffsetMs: number;
  /**
   * The known error of the system clock: how far it was ahead of this peer's own wall-clock time when the peer last
   * corrected that time. Negative if it was behind, and 0 if the difference was within `MAX_CLOCK_ERROR_MS`.
   */
  #systemErrorMs: number;
  /**
   * The value of `#offsetMs` before we followed a forward jump of the system clock. Undefined if we have not followed
   * such a jump.
   */
  #beforeStepMs: number | undefined;
  /**
   * The median of the reported clocks and the system clock at the last comparison, as an offset from our monotonic
   * time. Undefined until enough peers have reported a clock, and reset when the system clock jumps.
   */
  #othersOffsetMs: number | undefined;
  /**
   * The median of our clock and the other peers' clocks that are near it, as an offset from our monotonic time. It is
   * set by `hear`, and reset when our time is corrected or the system clock jumps.
   */
  #commonOffsetMs: number | undefined;
  readonly #deadRetentionMs: number;

  /**
   * `startMs` is the initial wall-clock time, which may come from the state that an earlier process instance saved.
   * `systemMs` is the time of the machine's system clock.
   */
  constructor(startMs: number, systemMs: number, deadRetentionMs: number, now: number) {
    this.#offsetMs = startMs - now;
    this.#systemOffsetMs = systemMs - now;
    this.#systemErrorMs = this.#farLeadMs;
    this.#deadRetentionMs = deadRetentionMs;
  }

  /**
   * The difference between this machine's clock and the peer's own wall-clock time, as text such as "13.0 h behind".
   * Undefined if the difference is within `MAX_CLOCK_ERROR_MS`.
   */
  get systemFault(): string | undefined {
    const leadMs = this.#farLeadMs;
    if (leadMs === 0) return undefined;
    const hours = (Math.abs(leadMs) / 3_600_000).toFixed(1);
    return `${hours} h ${leadMs > 0 ? "ahead of" : "behind"}`;
  }

  /**
   * How far this machine's clock is ahead of the peer's own wall-clock time. Negative if it is behind, and 0 if the
   * difference is within `MAX_CLOCK_ERROR_MS`.
   */
  get #farLeadMs(): number {
    return this.isFar(this.#systemOffsetMs) ? this.#systemOffsetMs - this.#offsetMs : 0;
  }

  wallMs(now: number): number {
    return this.#offsetMs + now;
  }

  /**
   * The cluster's common time: the median of our clock and the other peers' clocks, ignoring outliers. Other peers'
   * records are validated against this time. Clocks may be hours apart, so peers that each used their own clock would
   * disagree indefinitely about which tombstones have expired and which generations are too far ahead.
   */
  commonMs(now: number): number {
    return (this.#commonOffsetMs ?? this.#offsetMs) + now;
  }

  minutes(now: number): number {
    return Math.floor(this.commonMs(now) / MINUTE_MS);
  }

  /**
   * The milliseconds from `now` until the time `minutes`, which is given in minutes since 2024. Negative if that time
   * has passed.
   */
  untilMinuteMs(minutes: number, now: number): number {
    return minutes * MINUTE_MS - this.commonMs(now);
  }

  /**
   * Updates the cluster's median time (`commonMs`) from other peers' clocks, each given as an offset from our monotonic
   * time. The clocks need not be trusted: a lying peer's effect is bounded, because clocks far from ours are ignored.
   */
  hear(offsetsMs: readonly number[]): void {
    const near = offsetsMs.filter((each) => !this.isFar(each));
    this.#commonOffsetMs = medianOf([this.#offsetMs, ...near]);
  }

  /**
   * Returns the expiry time, in minutes since 2024, for the tombstone of a member that dies now. `isUnproven` means
   * that the member never answered us, and so may never have existed. Its tombstone expires sooner.
   */
  expiry(now: number, isUnproven = false): number {
    const retentionMs = isUnproven
      ? Math.min(this.#deadRetentionMs, UNPROVEN_RETENTION_MS)
      : this.#deadRetentionMs;
    return sharedExpiry((this.commonMs(now) + retentionMs) / MINUTE_MS);
  }

  /**
   * Corrects this peer's wall-clock time if it disagrees with most other clocks. Returns whether the time changed.
   *
   * `offsetsMs` holds the clocks that other peers reported, each as an offset from our monotonic time. This machine's
   * system clock counts too. If most of these clocks are far from our time, we adopt their median. A peer with no other
   * members trusts even a single clock. `told` is the number of reporting members, which exceeds the number of clocks
   * if several members share a host.
   */
  compare(offsetsMs: readonly number[], isAlone: boolean, told = offsetsMs.length): boolean {
    const isEnough = told >= FEWEST_CLOCKS && offsetsMs.length > 1;
    if (!isEnough && !isAlone) return false;
    const clocks = isEnough ? [...offsetsMs, this.#systemOffsetMs] : offsetsMs;
    const median = medianOf(clocks);
    if (isEnough) this.#othersOffsetMs = median;
    const way = Math.sign(median - this.#offsetMs);
    const away = clocks.filter(
      (each) => this.isFar(each) && Math.sign(each - this.#offsetMs) === way,
    );
    // Adopt the median time only if a strict majority of the clocks is far from ours. If half were enough, the peer
    // could alternate between two times indefinitely.
    return 2 * away.length > clocks.length && this.#adopt(median);
  }

  /**
   * Corrects this peer's wall-clock time like {@link compare}, but from clocks that are not trusted, however few. The
   * majority's time is adopted only if we have evidence of our own for it: the system clock agrees with it, or we used
   * that time before the system clock jumped. Returns whether our time changed.
   */
  confirm(offsetsMs: readonly number[]): boolean {
    if (offsetsMs.length === 0) return false;
    const before = this.#beforeStepMs === undefined ? [] : [this.#beforeStepMs];
    const ours = [this.#systemOffsetMs, ...before];
    const clocks = [...offsetsMs, ...ours];
    const median = medianOf(clocks);
    const isMedian = (each: number): boolean => isWithin(SAME_CLOCK_MS, each, median);
    const isOfMost = 2 * clocks.filter(isMedian).length > clocks.length;
    return isOfMost && ours.some(isMedian) && this.#adopt(median);
  }

  /**
   * True if a clock, given as an offset from our monotonic time, differs from our wall clock by more than
   * `MAX_CLOCK_ERROR_MS`.
   */
  isFar(offsetMs: number): boolean {
    return !isNear(offsetMs, this.#offsetMs);
  }

  #adopt(offsetMs: number): boolean {
    if (Number.isNaN(offsetMs) || !this.isFar(offsetMs)) return false;
    this.#offsetMs = offsetMs;
    this.#commonOffsetMs = undefined;
    this.#systemErrorMs = this.#farLeadMs;
    this.#beforeStepMs = undefined;
    return true;
  }

  /**
   * Handles a jump of the system clock by `byMs` relative to the monotonic clock, which means that the clock was set or
   * the machine slept. Returns whether this peer's own wall-clock time changed.
   *
   * The peer's time follows a large jump forward, because time really passes during a sleep. It follows a jump back
   * only if that undoes a jump forward, or if the peer is alone. Otherwise existing member records would appear to be
   * in the far future.
   *
   * If the system clock was already known to be wrong, only the change of its error counts as the jump. After a jump
   * forward, the peer's time still excludes the known error.
   */
  step(byMs: number, isAlone: boolean): boolean {
    this.#systemOffsetMs += byMs;
    this.#othersOffsetMs = undefined;
    this.#commonOffsetMs = undefined;
    const leadMs = this.#farLeadMs;
    if (leadMs === 0) this.#systemErrorMs = 0;
    const steppedMs = leadMs - this.#systemErrorMs;
    if (Math.abs(steppedMs) <= MAX_CLOCK_ERROR_MS) return false;
    const isAhead = steppedMs > 0;
    const isUndone = isNear(this.#systemOffsetMs, this.#beforeStepMs ?? Number.NaN);
    if (!isAhead && !isAlone && !isUndone) return false;
    this.#beforeStepMs = isAhead ? this.#offsetMs : undefined;
    if (!isAhead) this.#systemErrorMs = 0;
    this.#offsetMs = this.#systemOffsetMs - this.#systemErrorMs;
    return true;
  }

  /**
   * True if this generation (a start time) is so far ahead of the cluster's median time that no peer would accept it.
   */
  isAhead(generation: number, now: number): boolean {
    return generation > this.commonMs(now) + MAX_GENERATION_LEAD_MS;
  }

  /**
   * Validates a record that another peer has sent about this peer, and returns the reason for rejecting it, if any.
   * Unlike {@link faultOf}, it uses the time of most other peers, which may be hours from ours. So we refute exactly
   * the records that those peers would accept.
   */
  ownFaultOf(record: MemberRecord, now: number): RejectionReason | undefined {
    const commonOffsetMs = this.commonMs(now) - now;
    const leadMs = (this.#othersOffsetMs ?? commonOffsetMs) - commonOffsetMs;
    return this.faultOf(record, now + leadMs);
  }

  /**
   * The reason for rejecting a record whose counters are out of range or whose times are too far ahead. Undefined if
   * the record is valid.
   */
  faultOf(record: MemberRecord, now: number): RejectionReason | undefined {
    const { generation, incarnation, version, expiresAt } = record;
    if (incarnation > MAX_COUNTER || version > MAX_COUNTER) return "version-out-of-range";
    const isLasting = expiresAt > this.minutes(now) + MAX_EXPIRY_LEAD_MINUTES;
    return this.isAhead(generation, now) || isLasting ? "generation-out-of-range" : undefined;
  }
}

/** The median: the lower middle value for an even count, and NaN for none. */
export function medianOf(offsetsMs: readonly number[]): number {
  const sorted = [...offsetsMs].sort((a, b) => a - b);
  return sorted[Math.floor((sorted.length - 1) / 2)] ?? Number.NaN;
}

function isNear(a: number, b: number): boolean {
  return isWithin(MAX_CLOCK_ERROR_MS, a, b);
}

function isWithin(durationMs: number, a: number, b: number): boolean {
  return Math.abs(a - b) <= durationMs;
}
