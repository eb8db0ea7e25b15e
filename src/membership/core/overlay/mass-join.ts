// Detects a mass join, in which most members are starting at the same time. Every new member changes which peers are
// neighbours, so links to neighbours would be opened only to be closed again. Peers therefore postpone those links
// until the member list stops growing. Until then, new members are announced in batches over the links to the seeds.

import { hashText } from "../../../base/core/members/fingerprint.js";
import { RateLimit } from "../../../base/core/throttling/rate-limit.js";
import {
  BATCH_PAUSE_PER_MEMBER_MS,
  MASS_JOIN_MS,
  MAX_BATCH_PAUSE_PERIODS,
  NEWCOMER_MS,
  QUIET_PAUSES,
  RUMOR_FLUSH_MS,
} from "../../../base/core/timing/native-timing.js";
import type { FactHandlers, Module, ModuleContext } from "../links/module.js";
import { maxBytesOf } from "../replication/frame-batches.js";
import { MAX_DIRECT_MEMBERS } from "../table/member-capabilities.js";
import type { MemberRecord } from "../table/member-record.js";
import { FULL_MESH_MEMBERS } from "../table/rings.js";

/**
 * The bandwidth limit for the rumors that we send to non-neighbours while many members start at once. When the limit is
 * reached, those peers stop receiving join rumors from us. They then conclude that the member list has stopped growing,
 * and dial their own neighbours.
 */
const MASS_JOIN_BYTES_PER_SECOND = 16_777_216;
/**
 * The burst size of the rate limit `MASS_JOIN_BYTES_PER_SECOND`. A busy seed sends rumors rarely but in large batches,
 * and a peer that misses a batch has to fetch the whole member list.
 */
export const MASS_JOIN_BURST_BYTES = 4 * MASS_JOIN_BYTES_PER_SECOND;
/**
 * The cluster size above which the time limits for a mass join (many members starting at once) are extended, because a
 * larger join takes longer. The limits grow in proportion to the size, up to a factor of {@link MAX_STRETCH}.
 */
const STRETCH_MEMBERS = 125;
const MAX_STRETCH = 4;
/**
 * The fixed number of bytes that each frame counts against the rumor bandwidth limit, in addition to the size of its
 * records.
 */
const FRAME_COST_BYTES = 2_048;

export type MassJoinContext = ModuleContext<"table" | "links" | "wallClock">;

/**
 * Detects a mass join, in which most members are starting at the same time, and decides how long to batch rumors and
 * postpone neighbour links.
 */
export class MassJoin implements Module {
  readonly #context: MassJoinContext;
  #startedAtMs: number;
  readonly #budget: RateLimit;
  /**
   * The number of newly started members in the current series, which is a run of joins without a long gap. A series
   * also has a maximum duration, because otherwise steady churn would add up to a mass join.
   */
  #count = 0;
  #seriesAtMs = 0;
  #grownAtMs = Number.NEGATIVE_INFINITY;
  /**
   * The peer, usually our seed, that told us of the first new member in the current burst of joins. We expect that peer
   * to tell us of the remaining new members too.
   */
  #source = "";
  /**
   * When the peer in `#source` last reported a new member. Only that peer's reports make us postpone dialling our
   * neighbours.
   */
  #sourceReportedAtMs = 0;
  /**
   * Whether this process stalled while the cluster was forming. If so, we wait longer before we conclude that the
   * member list has stopped growing, because members on overloaded machines start with long gaps.
   */
  #hasStalled = false;

  readonly facts: FactHandlers = {
    stalled: ({ durationMs }, now) => this.delayBy(durationMs, now),
  };

  constructor(context: MassJoinContext, now: number) {
    this.#context = context;
    this.#startedAtMs = now;
    this.#budget = new RateLimit(MASS_JOIN_BYTES_PER_SECOND, now, MASS_JOIN_BURST_BYTES);
  }

  /** Records that `from` reported a live member that was unknown to us. */
  onNewMember({ generation }: MemberRecord, from: string, now: number): void {
    if (this.#context.wallClock.wallMs(now) - generation > this.#stretched(MASS_JOIN_MS)) return;
    const isNewSeries =
      now - this.#grownAtMs > this.#stretched(NEWCOMER_MS) ||
      now - this.#seriesAtMs > this.#stretched(MASS_JOIN_MS);
    if (isNewSeries) [this.#count, this.#source, this.#seriesAtMs] = [0, from, now];
    this.#count += 1;
    this.#grownAtMs = now;
    if (from !== this.#source) return;
    this.#sourceReportedAtMs = now;
    this.#keepSourceLink(now);
  }

  #keepSourceLink(now: number): void {
    const link = this.#context.links.readyTo(this.#source);
    if (link !== undefined && this.postponedUntilMs(now) !== undefined) link.usedAtMs = now;
  }

  /**
   * Shifts the mass-join timestamps forward by the length of a stall of this process. Receiving no new members during a
   * stall does not mean that the member list has stopped growing.
   */
  delayBy(durationMs: number, now: number): void {
    if (!this.#isLarge(now - durationMs)) return;
    this.#startedAtMs += durationMs;
    this.#seriesAtMs += durationMs;
    this.#grownAtMs += durationMs;
    this.#sourceReportedAtMs += durationMs;
    this.#hasStalled = true;
    this.#keepSourceLink(now);
  }

  /**
   * True during a mass join (at least half of the members have just started), and shortly afterwards while the links
   * between neighbours form.
   */
  #isOn(now: number): boolean {
    return (
      now - this.#grownAtMs <= this.#stretched(NEWCOMER_MS) &&
      2 * this.#count >= this.#context.table.liveCount
    );
  }

  /**
   * How long to collect rumors of new members before sending them as one batch. The delay is longer while many members
   * are starting at once.
   */
  pauseMs(now: number): number {
    const { table, timing } = this.#context;
    if (!this.#isLarge(now)) return RUMOR_FLUSH_MS;
    return Math.min(
      BATCH_PAUSE_PER_MEMBER_MS * table.liveCount,
      MAX_BATCH_PAUSE_PERIODS * timing.pingPeriodMs,
    );
  }

  /**
   * The time until which this peer postpones dialling its neighbours and running anti-entropy exchanges, because many
   * members are still joining. Undefined if it is not postponing them.
   */
  postponedUntilMs(now: number): number | undefined {
    if (!this.#isLarge(now) || this.#context.links.readyTo(this.#source) === undefined)
      return undefined;
    const quietMs = QUIET_PAUSES * this.pauseMs(now);
    const quietAtMs =
      this.#sourceReportedAtMs + (this.#hasStalled ? this.#stretched(quietMs) : quietMs);
    const untilMs = Math.min(quietAtMs, this.#startedAtMs + this.#stretched(MASS_JOIN_MS));
    return now < untilMs ? untilMs : undefined;
  }

  /**
   * Whether we wait for this neighbour to dial us instead of dialling it. When all peers start at once, both peers of
   * each pair would otherwise dial each other. So each peer dials only about half of its neighbours.
   */
  awaitsDial(address: string, now: number): boolean {
    const { table, links } = this.#context;
    if (!this.#isLarge(now) || links.to(address) !== undefined) return false;
    if (now - this.#startedAtMs > this.#stretched(MASS_JOIN_MS + NEWCOMER_MS)) return false;
    // Wait if a link to any neighbour is still opening. Dialling one neighbour at a time keeps an overloaded machine
    // from adding to its own load.
    for (const neighbour of table.neighbours()) if (links.isOpening(neighbour)) return true;
    const own = table.own.address;
    const isSmallerDialling = ((hashText(own, 0) ^ hashText(address, 0)) & 1) === 0;
    return isSmallerDialling === address < own;
  }

  /**
   * Returns the extra peers to which these rumors are sent while many members start at once. They are linked peers that
   * are not our neighbours, and as many of them are chosen as the bandwidth limit allows.
   */
  extraReceivers(records: Iterable<MemberRecord>, now: number): readonly string[] {
    if (!this.#isOn(now)) return [];
    const { table, links } = this.#context;
    let bytes = FRAME_COST_BYTES;
    for (const record of records) bytes += maxBytesOf(record);
    return links
      .readyAddresses()
      .filter((address) => !table.neighbours().has(address) && !this.#isOnlyForMessages(address))
      .filter(() => this.#budget.take(now, bytes));
  }

  /**
   * Whether the link to `address` serves only application messages, and so need not carry rumors during a mass join.
   * Such links are common in a small cluster, where features link every pair of members. In a large cluster the result
   * is always false, because a new member that a busy seed has redirected may be joining through any link.
   */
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

  /**
   * Whether most members are starting at once in a cluster that is larger than a full mesh. A full mesh needs no
   * special handling: all members are neighbours, so no link is opened only to be closed again.
   */
  #isLarge(now: number): boolean {
    return this.#context.table.liveCount > FULL_MESH_MEMBERS && this.#isOn(now);
  }
}
