// A mass join: most members are starting right now. Ring neighbours change with each of them, so links to neighbours would be
// opened only to be closed. Until the list stops growing, new members travel in batches over the links to the seeds.

import { hashText } from "../../../base/core/fingerprint.js";
import {
  BATCH_PAUSE_PER_MEMBER_MS,
  MASS_JOIN_MS,
  MAX_BATCH_PAUSE_PERIODS,
  NEWCOMER_MS,
  QUIET_PAUSES,
  RUMOR_FLUSH_MS,
} from "../../../base/core/native-timing.js";
import { RateLimit } from "../../../base/core/rate-limit.js";
import type { FactHandlers, Module, ModuleContext } from "../links/module.js";
import { mostBytesOf } from "../replication/frame-batches.js";
import { MAX_DIRECT_MEMBERS } from "../table/member-capabilities.js";
import type { MemberRecord } from "../table/member-record.js";
import { FULL_MESH_MEMBERS } from "../table/rings.js";

/** The budget for rumors to non-neighbours. Beyond it they see no growth, and link to their neighbours. */
const MASS_JOIN_BYTES_PER_SECOND = 16_777_216;
/** A busy seed sends seldom, and then much. A peer that misses one batch has to fetch a whole list. */
export const MASS_JOIN_BURST_BYTES = 4 * MASS_JOIN_BYTES_PER_SECOND;
/** A join takes longer with more members, so beyond this many its time limits grow, up to {@link MAX_STRETCH} times. */
const STRETCH_MEMBERS = 125;
const MAX_STRETCH = 4;
/** The charge for a frame on top of its records. */
const FRAME_COST_BYTES = 2_048;

/** The dependencies of {@link MassJoin}. */
export type MassJoinContext = ModuleContext<"table" | "links" | "wallClock">;

/** What one peer sees of a mass join. */
export class MassJoin implements Module {
  readonly #context: MassJoinContext;
  #startedAtMs: number;
  readonly #budget: RateLimit;
  /** Members that have just started, in a series without a long gap. A series ends, or steady churn would add up to one. */
  #count = 0;
  #seriesAtMs = 0;
  #grownAtMs = Number.NEGATIVE_INFINITY;
  /** The peer that reported the first of them, and so is expected to report the rest. */
  #source = "";
  /** When that peer last reported one. No other peer can delay our links to neighbours. */
  #toldAtMs = 0;
  /** On crowded machines, members start with long gaps. */
  #hasStalled = false;

  readonly facts: FactHandlers = {
    stalled: ({ durationMs }, now) => this.delayBy(durationMs, now),
  };

  constructor(context: MassJoinContext, now: number) {
    this.#context = context;
    this.#startedAtMs = now;
    this.#budget = new RateLimit(MASS_JOIN_BYTES_PER_SECOND, now, MASS_JOIN_BURST_BYTES);
  }

  /** `from` told us of a live member that we had never heard of. */
  onNewMember({ generation }: MemberRecord, from: string, now: number): void {
    if (this.#context.wallClock.wallMs(now) - generation > this.#stretched(MASS_JOIN_MS)) return;
    const isNewSeries =
      now - this.#grownAtMs > this.#stretched(NEWCOMER_MS) ||
      now - this.#seriesAtMs > this.#stretched(MASS_JOIN_MS);
    if (isNewSeries) [this.#count, this.#source, this.#seriesAtMs] = [0, from, now];
    this.#count += 1;
    this.#grownAtMs = now;
    if (from !== this.#source) return;
    this.#toldAtMs = now;
    this.#keepSourceLink(now);
  }

  #keepSourceLink(now: number): void {
    const link = this.#context.links.readyTo(this.#source);
    if (link !== undefined && this.postponedUntilMs(now) !== undefined) link.usedAtMs = now;
  }

  /** Discounts a stall of this process: hearing of no members during it does not mean that the list stopped growing. */
  delayBy(durationMs: number, now: number): void {
    if (!this.#isLarge(now - durationMs)) return;
    this.#startedAtMs += durationMs;
    this.#seriesAtMs += durationMs;
    this.#grownAtMs += durationMs;
    this.#toldAtMs += durationMs;
    this.#hasStalled = true;
    this.#keepSourceLink(now);
  }

  /** True during a mass join, and while the overlay forms after it. */
  #isOn(now: number): boolean {
    return (
      now - this.#grownAtMs <= this.#stretched(NEWCOMER_MS) &&
      2 * this.#count >= this.#context.table.liveCount
    );
  }

  /** How long rumors of new members wait to be batched. */
  pauseMs(now: number): number {
    const { table, timing } = this.#context;
    if (!this.#isLarge(now)) return RUMOR_FLUSH_MS;
    return Math.min(
      BATCH_PAUSE_PER_MEMBER_MS * table.liveCount,
      MAX_BATCH_PAUSE_PERIODS * timing.pingPeriodMs,
    );
  }

  /** Until when this peer postpones its neighbour links and exchanges; undefined if it does not. */
  postponedUntilMs(now: number): number | undefined {
    if (!this.#isLarge(now) || this.#context.links.readyTo(this.#source) === undefined)
      return undefined;
    const quietMs = QUIET_PAUSES * this.pauseMs(now);
    const quietAtMs = this.#toldAtMs + (this.#hasStalled ? this.#stretched(quietMs) : quietMs);
    const untilMs = Math.min(quietAtMs, this.#startedAtMs + this.#stretched(MASS_JOIN_MS));
    return now < untilMs ? untilMs : undefined;
  }

  /**
   * True if we wait for this neighbour to dial us. All peers start at once and would link each pair twice, so each
   * dials about half of its neighbours.
   */
  awaitsDial(address: string, now: number): boolean {
    const { table, links } = this.#context;
    if (!this.#isLarge(now) || links.to(address) !== undefined) return false;
    if (now - this.#startedAtMs > this.#stretched(MASS_JOIN_MS + NEWCOMER_MS)) return false;
    // One dial at a time, so that an overloaded machine does not add to its own load.
    for (const neighbour of table.neighbours()) if (links.isOpening(neighbour)) return true;
    const own = table.own.address;
    const isSmallerDialling = ((hashText(own, 0) ^ hashText(address, 0)) & 1) === 0;
    return isSmallerDialling === address < own;
  }

  /** The linked peers that get these rumors beside the neighbours, as many as the budget allows. */
  extraReceivers(records: Iterable<MemberRecord>, now: number): readonly string[] {
    if (!this.#isOn(now)) return [];
    const { table, links } = this.#context;
    let bytes = FRAME_COST_BYTES;
    for (const record of records) bytes += mostBytesOf(record);
    return links
      .readyAddresses()
      .filter((address) => !table.neighbours().has(address) && !this.#isOnlyForMessages(address))
      .filter(() => this.#budget.take(now, bytes));
  }

  /** Features link all pairs of a small cluster. In a large one, a busy seed's newcomers may join through any link. */
  #isOnlyForMessages(address: string): boolean {
    const { table, links } = this.#context;
    const link = links.readyTo(address);
    return (
      table.liveCount <= MAX_DIRECT_MEMBERS && link?.isForMessages === true && !link.isForJoining
    );
  }

  #stretched(durationMs: number): number {
    const stretch = this.#context.table.liveCount / STRETCH_MEMBERS;
    return durationMs * Math.min(Math.max(1, stretch), MAX_STRETCH);
  }

  /** A full mesh needs no special handling, because none of its links is wasted. */
  #isLarge(now: number): boolean {
    return this.#context.table.liveCount > FULL_MESH_MEMBERS && this.#isOn(now);
  }
}
