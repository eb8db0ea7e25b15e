// A peer's wall clock: its start time plus the time elapsed. The peer checks others' timestamps against it,
// since a number from the far future could never be superseded. It also checks this clock against the others':
// if ours is behind, all their records seem to come from the far future, and if it is ahead, ours seem so to
// them.

import { SAME_CLOCK_MS, UNPROVEN_RETENTION_MS } from "../base/native-timing.js";
import { MAX_CLOCK_ERROR_MS, MAX_GENERATION_LEAD_MS } from "../base/own-record.js";
import type { RejectionReason } from "../base/rejection.js";
import type { MemberRecord } from "../membership/member-record.js";
import { MAX_COUNTER } from "../membership/own-member.js";

/** Tombstones expire at multiples of this, so that peers forget together. */
const EXPIRY_STEP_MINUTES = 10;
const MINUTE_MS = 60_000;
/** So many others have to tell the time before a peer that is not alone believes them. */
export const FEWEST_CLOCKS = 3;
/** How far ahead of our clock a tombstone may expire. */
const MAX_EXPIRY_LEAD_MINUTES = 60 * 24 * 60;

/** The next minute at which tombstones expire, from that one on; one that fits in 32 bits. */
export function sharedExpiry(minutes: number): number {
  const steps = Math.min(minutes, 2 ** 32 - EXPIRY_STEP_MINUTES) / EXPIRY_STEP_MINUTES;
  return Math.ceil(steps) * EXPIRY_STEP_MINUTES;
}

/** The time of day, in milliseconds and in minutes since 2024. */
export class WallClock {
  /** The time of day that we go by, at zero of the core's own time. */
  #offsetMs: number;
  /** That of this machine's clock, however wrong. */
  #systemOffsetMs: number;
  /** How far ahead that clock was when we last went by another time, so that it is known to be wrong; else 0. */
  #systemErrorMs: number;
  /** What we went by before we followed this machine's clock ahead; undefined where we did not. */
  #beforeStepMs: number | undefined;
  /** That of most others, as they last told it; undefined while too few have. */
  #othersOffsetMs: number | undefined;
  /** The median of those near ours, and ours; undefined where nobody has told any since ours changed. */
  #commonOffsetMs: number | undefined;
  readonly #deadRetentionMs: number;

  /** Begins at that time of day, which an earlier boot may have kept; `systemMs` is this machine's. */
  constructor(startMs: number, systemMs: number, deadRetentionMs: number, now: number) {
    this.#offsetMs = startMs - now;
    this.#systemOffsetMs = systemMs - now;
    this.#systemErrorMs = this.#farLeadMs;
    this.#deadRetentionMs = deadRetentionMs;
  }

  /** How far this machine's clock is from the time that we go by, for people; undefined where it is near. */
  get systemFault(): string | undefined {
    const leadMs = this.#farLeadMs;
    if (leadMs === 0) return undefined;
    const hours = (Math.abs(leadMs) / 3_600_000).toFixed(1);
    return `${hours} h ${leadMs > 0 ? "ahead of" : "behind"}`;
  }

  /** How far this machine's clock is ahead of the time that we go by; 0 where it is near. */
  get #farLeadMs(): number {
    return this.isFar(this.#systemOffsetMs) ? this.#systemOffsetMs - this.#offsetMs : 0;
  }

  wallMs(now: number): number {
    return this.#offsetMs + now;
  }

  /**
   * The time by which we judge what others say. Clocks may be hours apart: peers that used their own would
   * disagree for ever on which members are forgotten, and on which boots lie too far ahead.
   */
  commonMs(now: number): number {
    return (this.#commonOffsetMs ?? this.#offsetMs) + now;
  }

  minutes(now: number): number {
    return Math.floor(this.commonMs(now) / MINUTE_MS);
  }

  /** How long it is until that minute; below 0 where it has passed. */
  untilMinuteMs(minutes: number, now: number): number {
    return minutes * MINUTE_MS - this.commonMs(now);
  }

  /** Takes in the clocks of others, trusted or not. Their effect is bounded by how far a clock may be from ours. */
  hear(offsetsMs: readonly number[]): void {
    const near = offsetsMs.filter((each) => !this.isFar(each));
    this.#commonOffsetMs = medianOf([this.#offsetMs, ...near]);
  }

  /** When a member that dies now will be forgotten; soon if it may never have existed. */
  expiry(now: number, isUnproven = false): number {
    const retentionMs = isUnproven
      ? Math.min(this.#deadRetentionMs, UNPROVEN_RETENTION_MS)
      : this.#deadRetentionMs;
    return sharedExpiry((this.commonMs(now) + retentionMs) / MINUTE_MS);
  }

  /**
   * Compares the clocks that others reported, each as an offset from the core's time. If most clocks, this
   * machine's included, are far from our time, ours was set back or ahead, and we adopt theirs. A peer with no
   * other members believes a single clock. `told` is the number of reporting members, where several share one
   * clock. Returns whether our time changed.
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
    // Half is not enough: two times would then replace each other for ever.
    return 2 * away.length > clocks.length && this.#take(median);
  }

  /**
   * The same of any number of others, whoever they are: most are believed where this machine's clock says so
   * too, or where we went by that time before this machine's clock was set.
   */
  confirm(offsetsMs: readonly number[]): boolean {
    if (offsetsMs.length === 0) return false;
    const before = this.#beforeStepMs === undefined ? [] : [this.#beforeStepMs];
    const ours = [this.#systemOffsetMs, ...before];
    const clocks = [...offsetsMs, ...ours];
    const median = medianOf(clocks);
    const isMedian = (each: number): boolean => isWithin(SAME_CLOCK_MS, each, median);
    const isOfMost = 2 * clocks.filter(isMedian).length > clocks.length;
    return isOfMost && ours.some(isMedian) && this.#take(median);
  }

  /** True when that other time is far from the one that we go by. */
  isFar(offsetMs: number): boolean {
    return !isNear(offsetMs, this.#offsetMs);
  }

  #take(offsetMs: number): boolean {
    if (Number.isNaN(offsetMs) || !this.isFar(offsetMs)) return false;
    this.#offsetMs = offsetMs;
    this.#commonOffsetMs = undefined;
    this.#systemErrorMs = this.#farLeadMs;
    this.#beforeStepMs = undefined;
    return true;
  }

  /**
   * This machine's clock went ahead by that much of its monotonic one, or back where below 0: it was
   * set, or the machine slept. Far ahead we follow it, since time in which we slept has passed. Back only
   * to where we came from, or where we are alone: what we and others wrote would be from the far future.
   * What this machine's clock is known to have been wrong by before is no part of a step, and never followed
   * ahead. Returns whether the time that we go by was changed.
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

  /** True when that generation is further ahead of the common time than anyone would believe. */
  isAhead(generation: number, now: number): boolean {
    return generation > this.commonMs(now) + MAX_GENERATION_LEAD_MS;
  }

  /**
   * Like {@link faultOf}, for claims about this peer. It judges by the time of most others, which may be hours
   * from ours: we refute what they would accept, and never what they would not.
   */
  ownFaultOf(record: MemberRecord, now: number): RejectionReason | undefined {
    const commonOffsetMs = this.commonMs(now) - now;
    const leadMs = (this.#othersOffsetMs ?? commonOffsetMs) - commonOffsetMs;
    return this.faultOf(record, now + leadMs);
  }

  /** Why a record is not taken in whose numbers lie too far ahead; undefined where they do not. */
  faultOf(record: MemberRecord, now: number): RejectionReason | undefined {
    const { generation, incarnation, version, expiresAt } = record;
    if (incarnation > MAX_COUNTER || version > MAX_COUNTER) return "version-out-of-range";
    const isLasting = expiresAt > this.minutes(now) + MAX_EXPIRY_LEAD_MINUTES;
    return this.isAhead(generation, now) || isLasting ? "generation-out-of-range" : undefined;
  }
}

/** Of two the lower one; of none no number. */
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
