// A peer's wall clock: its start time plus the time elapsed. The peer checks others' timestamps against it,
// since a number from the far future could never be superseded. It also checks this clock against the others':
// if ours is behind, all their records seem to come from the far future, and if it is ahead, ours seem so to
// them.

import { SAME_CLOCK_MS, UNPROVEN_RETENTION_MS } from "../../../base/core/native-timing.js";
import { MAX_CLOCK_ERROR_MS, MAX_GENERATION_LEAD_MS } from "../../../base/core/own-record.js";
import type { RejectionReason } from "../../../base/core/rejection.js";
import type { MemberRecord } from "./member-record.js";
import { MAX_COUNTER } from "./own-member.js";

/** Tombstones expire at multiples of this, so that peers forget together. */
const EXPIRY_STEP_MINUTES = 10;
const MINUTE_MS = 60_000;
/** Minimum number of other clocks before a peer that is not alone believes them. */
export const FEWEST_CLOCKS = 3;
/** How far ahead of our clock a tombstone may expire. */
const MAX_EXPIRY_LEAD_MINUTES = 60 * 24 * 60;

/** Rounds up to the next minute at which tombstones expire, capped to fit in 32 bits. */
export function sharedExpiry(minutes: number): number {
  const steps = Math.min(minutes, 2 ** 32 - EXPIRY_STEP_MINUTES) / EXPIRY_STEP_MINUTES;
  return Math.ceil(steps) * EXPIRY_STEP_MINUTES;
}

/** The time of day, in milliseconds and in minutes since 2024. */
export class WallClock {
  /** Our time of day at zero of the core's time. */
  #offsetMs: number;
  /** The same by this machine's clock, however wrong that is. */
  #systemOffsetMs: number;
  /** How far ahead the machine's clock was when we last adopted another time, so its known error; otherwise 0. */
  #systemErrorMs: number;
  /** Our offset before we followed a forward jump of the machine's clock; undefined if we did not. */
  #beforeStepMs: number | undefined;
  /** The median of the other peers' offsets, as last reported; undefined while there are too few. */
  #othersOffsetMs: number | undefined;
  /** The median of our offset and those near it; undefined if none was reported since ours changed. */
  #commonOffsetMs: number | undefined;
  readonly #deadRetentionMs: number;

  /** Starts at `startMs`, which may come from an earlier boot. `systemMs` is the machine's own time. */
  constructor(startMs: number, systemMs: number, deadRetentionMs: number, now: number) {
    this.#offsetMs = startMs - now;
    this.#systemOffsetMs = systemMs - now;
    this.#systemErrorMs = this.#farLeadMs;
    this.#deadRetentionMs = deadRetentionMs;
  }

  /** How far this machine's clock is from our time, as readable text; undefined if it is near. */
  get systemFault(): string | undefined {
    const leadMs = this.#farLeadMs;
    if (leadMs === 0) return undefined;
    const hours = (Math.abs(leadMs) / 3_600_000).toFixed(1);
    return `${hours} h ${leadMs > 0 ? "ahead of" : "behind"}`;
  }

  /** How far this machine's clock is ahead of our time; 0 if it is near. */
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

  /** The time until that minute; negative if it has passed. */
  untilMinuteMs(minutes: number, now: number): number {
    return minutes * MINUTE_MS - this.commonMs(now);
  }

  /** Records other peers' clocks, trusted or not. Their effect is bounded, because far clocks are ignored. */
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
   * Like {@link compare}, for any number of untrusted clocks. The majority is believed only if the machine's clock
   * agrees, or if we used that time before the machine's clock was set.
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

  /** True if this offset is far from ours. */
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
   * The wall clock jumped by `byMs` against the monotonic clock: it was set, or the machine slept. We follow a large
   * jump forward, since time passed while we slept. We follow a jump back only if it undoes one, or if we are alone,
   * because existing records would then lie in the far future. The clock's known earlier error is not part of a jump,
   * and is never followed forward. Returns whether our time changed.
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

  /** Why a record is rejected for numbers that lie too far ahead; undefined if they do not. */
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
