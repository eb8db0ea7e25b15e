// Decides whether to admit members that are new to us. Records are unsigned, so a reporter may have invented a member.
// We still list a new member immediately, because otherwise a join would require every peer to dial every other peer.
//
// However, each reporter has a quota, called its share. A member beyond that share becomes a candidate: we dial it, and
// list it once it answers. A listed member that has not answered us displaces no neighbour (see
// `MembershipTable.neighbours`).

import { CANDIDATE_REDIAL_MS, NEWCOMER_MS } from "../../../base/core/timing/native-timing.js";
import type { LinkControl } from "../links/link-control.js";
import type { LinkState } from "../links/link-table.js";
import type { FactHandlers, Module, ModuleContext } from "../links/module.js";
import type { MemberRecord } from "../table/member-record.js";
import { type InstanceCounters, isLaterIncarnation } from "../table/merge.js";
import { RecentlyDead } from "../table/recently-dead.js";
import { NewcomerClaims } from "./newcomer-claims.js";

/** The number of unproven members that any reporter may introduce. */
export const FEW_NEWCOMERS = 8;
/**
 * A reporter's share grows to this fraction of the list if that is more than `FEW_NEWCOMERS`. Mass joins need the
 * larger share.
 */
const MOST_OF_LIST = 1 / 2;
/**
 * The larger share is withdrawn once there are this many newcomers per established member. Otherwise reporters could
 * inflate each other's shares.
 */
const MOST_OF_OTHERS = 4;
/**
 * The larger share is also withdrawn if more than this fraction of the list turned out to be newcomers that never
 * answered.
 */
const SILENT_OF_LIST = 1 / 8;
/**
 * The pseudo-reporter to which members reported during our own join are charged. After the join they count against no
 * reporter's share.
 */
const JOINED_WITH_US = "joined with us";
/** The fraction of all candidate slots that one reporter may fill. */
const CANDIDATES_OF_ALL = 1 / 8;

/** What we know when a reporter introduces a member that is new to us. */
export interface Introduction {
  /** The member introduces itself, over a link. */
  readonly isFirstHand: boolean;
  /** The member died recently, though its tombstone may have been evicted. Others may not know that yet. */
  readonly isGivenUp: boolean;
  /** We are joining the cluster through this reporter. */
  readonly isJoining: boolean;
  /** The number of members that we list, or recently listed, only because this reporter introduced them. */
  readonly told: number;
  /** The number of members that we list. */
  readonly listed: number;
  /** The number of listed members that any reporter has introduced since we joined, and that are still newcomers. */
  readonly newcomers: number;
  /** The number of recent newcomers that were removed without ever having answered us. */
  readonly silent: number;
}

/** Whether a member that is new to us is listed, or has to answer us first. */
export function admissionOf(introduction: Introduction): "listed" | "candidate" {
  const { isFirstHand, isGivenUp, isJoining, told, listed, newcomers, silent } = introduction;
  if (isFirstHand) return "listed";
  if (isGivenUp) return "candidate";
  if (isJoining) return "listed";
  const isPlausible = silent <= Math.max(FEW_NEWCOMERS, listed * SILENT_OF_LIST);
  const isRoom = newcomers < MOST_OF_OTHERS * (listed - newcomers);
  const share = isPlausible && isRoom ? listed * MOST_OF_LIST : 0;
  return told < Math.max(FEW_NEWCOMERS, share) ? "listed" : "candidate";
}

export interface NewcomersContext extends ModuleContext<"table" | "links" | "dials"> {
  readonly control: LinkControl;
}

interface Dialled extends InstanceCounters {
  readonly atMs: number;
}

/** Tracks the members that have not answered us yet, and which reporter introduced each of them. */
export class Newcomers implements Module {
  readonly #context: NewcomersContext;
  /** The recently introduced members with their reporters, including members that have been removed since. */
  readonly #introduced: NewcomerClaims;
  /** The introduced members that are still listed. */
  readonly #listed = new Set<string>();
  readonly #candidates: NewcomerClaims;
  /** For each candidate, the process instance for which we last dialled it without backoff, and when. */
  readonly #dialled = new Map<string, Dialled>();
  /** The introduced members that were removed without ever having answered. */
  readonly #silent: NewcomerClaims;
  readonly #dead: RecentlyDead;
  /** When we began to join; undefined if we are not joining. */
  #joiningSinceMs: number | undefined;
  /**
   * The member that we join through: the member that we reached while alone, or else our first seed. Only this member's
   * list is trusted, because any later peer could merely claim to be a member.
   */
  #joinedBy = "";
  /** Whether our list has matched another peer's since we began to join. */
  #hasAgreed = false;
  /** The address of the member that we join through, if it was too busy to send its list in this period. */
  #busy = "";

  readonly facts: FactHandlers = {
    period: (_, now) => this.#onPeriod(now),
    linked: ({ link, hello }, now) => this.onLinked(link, hello.address, now),
    "probe-answered": ({ address, answer }) => {
      if (answer.comparison.type === "busy" && address === this.#joinedBy) this.#busy = address;
    },
    "member-changed": ({ change: { after, wasListed, isListed } }, now) => {
      if (after !== undefined && wasListed && !isListed) this.#onDead(after, now);
    },
  };

  constructor(context: NewcomersContext) {
    this.#context = context;
    const { limits } = context;
    const { provingMs } = context.timing;
    this.#introduced = new NewcomerClaims(provingMs);
    this.#candidates = new NewcomerClaims(provingMs);
    this.#silent = new NewcomerClaims(provingMs);
    this.#dead = new RecentlyDead(provingMs, limits.maxMembers);
  }

  /**
   * Called when our list matches another peer's, after which further changes arrive individually. The join still lasts
   * a minimum time, because a few peers that start together soon agree while they know nobody else.
   */
  onAgreed(now: number): void {
    this.#hasAgreed = true;
    const sinceMs = this.#joiningSinceMs ?? now;
    const leastMs = Math.max(this.#context.timing.pingPeriodMs, NEWCOMER_MS);
    if (now - sinceMs > leastMs) this.#joiningSinceMs = undefined;
  }

  /**
   * The member from which we are fetching the list, or undefined once we have the list. That member is busy when many
   * peers join at once.
   */
  joiningThrough(now: number): string | undefined {
    const isLearning = !this.#hasAgreed && this.#isJoiningBy(this.#joinedBy, now);
    return isLearning ? this.#joinedBy : undefined;
  }

  /** Whether a member that `from` reports may be listed. If not, the member becomes a candidate and is dialled. */
  admits(record: MemberRecord, from: string, now: number): boolean {
    const { table, links } = this.#context;
    const { address } = record;
    // A record from before a member's death does not revive it, so no dial is needed.
    const held = table.get(address)?.record;
    if (held !== undefined && !isLaterIncarnation(record, held)) return true;
    this.#sendLeaveRecord(record, from);
    // A member that has a ready link to us is evidently not silent, and needs no dial.
    const isSilent = this.#silent.has(address) && links.readyTo(address) === undefined;
    const isDead = isSilent || this.#dead.isBeforeEnd(record);
    const isGivenUp = isDead && table.live(address) === undefined;
    // The member was reported dead after its introduction, and already counts against a reporter's share.
    if (this.#introduced.has(address) && !isGivenUp) return true;
    const joinedWithUs = this.#introduced.of(JOINED_WITH_US);
    const isJoining = this.#isJoiningBy(this.#joinedBy, now);
    const forgiven = !isJoining && this.#hasFewUnproven ? joinedWithUs : 0;
    const place = admissionOf({
      isFirstHand: address === from,
      isGivenUp,
      isJoining: this.#isJoiningBy(from, now) || this.#isWelcome(now),
      told: this.#introduced.of(this.#reporter(from)) + joinedWithUs - forgiven,
      listed: table.liveCount,
      newcomers: this.#listed.size - forgiven,
      silent: this.#silent.size,
    });
    if (place === "candidate") this.#onCandidate(record, from, now);
    return place === "listed";
  }

  /**
   * Sends the `left` record to a reporter that still considers the member live. After the tombstone is evicted, no
   * exchange would inform a peer that missed the leave.
   */
  #sendLeaveRecord(record: MemberRecord, reporter: string): void {
    const left = this.leftLately(record.address);
    if (left === undefined || isLaterIncarnation(record, left)) return;
    const link = this.#context.links.readyTo(reporter);
    if (link !== undefined) this.#context.control.sendRecord(link, left);
  }

  /** Called after the table has merged a new member's record that `from` reported. */
  onMerged({ address, status }: MemberRecord, from: string, now: number): void {
    if (status === "live") this.#onListed(address, from, now);
    else this.#context.table.setUnproven(address, true);
  }

  #onListed(address: string, from: string, now: number): void {
    this.#forgetCandidate(address);
    if (this.#isJoiningBy(from, now)) return;
    if (this.#context.links.isReached(address)) return this.#onReached(address, false, now);
    const isFirstHand = address === from;
    const reporter = this.#isWelcome(now) ? JOINED_WITH_US : this.#reporter(from);
    this.#introduced.add(address, isFirstHand ? address : reporter, now);
    this.#listed.add(address);
    if (!isFirstHand) this.#context.table.setUnproven(address, true);
  }

  /**
   * Called when a linked peer claims this address. The claim is fully trusted only if we dialled the address, because
   * otherwise one peer could pose as many.
   */
  onLinked({ isReached, purpose }: LinkState, address: string, now: number): void {
    this.#context.table.setUnproven(address, false);
    if (isReached) this.#onReached(address, purpose?.type === "seed", now);
  }

  #onReached(address: string, isSeed: boolean, now: number): void {
    // Members that are still dialling our previous process instance may reach us before we reach a seed.
    if (this.#context.table.liveCount === 1 || (isSeed && this.#joinedBy === "")) {
      this.#joiningSinceMs = now;
      this.#joinedBy = address;
      this.#hasAgreed = false;
    }
    this.#introduced.delete(address);
    this.#listed.delete(address);
    this.#silent.delete(address);
  }

  /** The record of a member that left recently, even if its tombstone has been evicted. */
  leftLately(address: string): MemberRecord | undefined {
    const dead = this.#dead.get(address);
    return dead?.status === "left" ? dead : undefined;
  }

  /**
   * Called when a member is removed from the list. It still counts against its reporter's share, because otherwise a
   * malicious reporter could immediately invent more members.
   */
  #onDead(record: MemberRecord, now: number): void {
    const { address, status } = record;
    this.#dead.add(record, now);
    this.#listed.delete(address);
    if (status !== "left" && this.#introduced.has(address)) this.#silent.add(address, "", now);
  }

  #onPeriod(now: number): void {
    const { table, dials } = this.#context;
    this.#askForListAgain(now);
    for (const address of this.#introduced.takeDue(now)) {
      this.#listed.delete(address);
      if (table.live(address) !== undefined) table.setUnproven(address, false);
    }
    for (const address of this.#candidates.takeDue(now)) {
      this.#forgetCandidate(address);
      dials.giveUp(address);
    }
    this.#silent.takeDue(now);
    this.#dead.forgetDue(now);
  }

  /**
   * Retries the exchange with the member that we join through, if it was busy. Other members may fill only half of the
   * table, so a large list must come from that member.
   */
  #askForListAgain(now: number): void {
    const address = this.#busy;
    this.#busy = "";
    if (address !== this.joiningThrough(now)) return;
    const link = this.#context.links.readyTo(address);
    if (link !== undefined) this.#context.outbox.report({ type: "exchange", link, address });
  }

  #forgetCandidate(address: string): void {
    this.#candidates.delete(address);
    this.#dialled.delete(address);
  }

  #onCandidate(record: MemberRecord, from: string, now: number): void {
    const { address, generation, incarnation } = record;
    const { limits, rejections, dials, control } = this.#context;
    const reporter = this.#reporter(from);
    const most = Math.ceil(limits.maxCandidates * CANDIDATES_OF_ALL);
    const dialled = this.#dialled.get(address);
    if (dialled !== undefined) {
      const isNews =
        isLaterIncarnation(record, dialled) && now - dialled.atMs >= CANDIDATE_REDIAL_MS;
      // The earlier dial may have been dropped because of congestion, so queue it again. If it failed, the queue's
      // back-off applies.
      if (!isNews) return void dials.suggest(address, now);
    } else if (this.#candidates.of(reporter) >= most) {
      return rejections.add("candidates-full", address);
    } else this.#candidates.add(address, reporter, now);
    this.#dialled.set(address, { generation, incarnation, atMs: now });
    // A link to the previous process says nothing about this one.
    control.closeBefore(address, generation);
    dials.cancelBackoff(address, now);
    dials.suggest(address, now);
  }

  /**
   * Whether members from any reporter are admitted because we are still joining. In a mass join, newcomers receive each
   * other's records before older members report them, and cannot all dial each other. The limit in `#hasFewUnproven` still
   * keeps a peer that invents members from filling the list.
   */
  #isWelcome(now: number): boolean {
    return this.#isJoiningBy(this.#joinedBy, now) && this.#hasFewUnproven;
  }

  /** True while members known only from third parties fill less than half the table. Beyond that, some may be invented. */
  get #hasFewUnproven(): boolean {
    return this.#listed.size < this.#context.limits.maxMembers / 2;
  }

  /** True while we are joining through that member. */
  #isJoiningBy(from: string, now: number): boolean {
    const { provingMs } = this.#context.timing;
    if (this.#joiningSinceMs === undefined || from !== this.#joinedBy) return false;
    return now - this.#joiningSinceMs < provingMs;
  }

  /**
   * The reporter whose share is charged. All newcomers and unlisted peers have one share in common, because one peer
   * may pose as many.
   */
  #reporter(from: string): string {
    const isKnown = this.#context.table.live(from) !== undefined && !this.#introduced.has(from);
    return isKnown ? from : "";
  }
}
