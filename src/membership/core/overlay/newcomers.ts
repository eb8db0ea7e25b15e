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

/** The minimum quota of new members that one reporter may introduce, and that we list before they have answered us. */
export const FEW_NEWCOMERS = 8;
/**
 * The quota of unverified members that one peer may introduce grows to this fraction of the member list, if that is
 * more than `FEW_NEWCOMERS`. The larger quota is needed when many members start at once.
 */
const MOST_OF_LIST = 1 / 2;
/**
 * A threshold for the ratio of recently introduced members to established members. From this ratio on, each peer may
 * introduce only `FEW_NEWCOMERS` unverified members. Otherwise lying peers could inflate each other's quotas, which
 * grow with the list.
 */
const MOST_OF_OTHERS = 4;
/**
 * A threshold for newly reported members that never answered us, as a fraction of the member list. Above it, each peer
 * may introduce only `FEW_NEWCOMERS` unverified members.
 */
const SILENT_OF_LIST = 1 / 8;
/**
 * The placeholder that is recorded as the reporter of members that third parties introduce while we are joining. After
 * the join, these members count against no real peer's quota, unless unverified members fill half of `maxMembers`.
 */
const JOINED_WITH_US = "joined with us";
/**
 * The fraction of `limits.maxCandidates` that one reporting peer may fill. Candidates are reported members that must
 * answer a dial before we list them.
 */
const CANDIDATES_OF_ALL = 1 / 8;

/** The facts that decide whether to list a member that is new to us, when a peer (the reporter) introduces it. */
export interface Introduction {
  /** The member introduces itself, over a link. */
  readonly isFirstHand: boolean;
  /**
   * True if the member died recently, even if its tombstone has been evicted. The reporting peer may not know of the
   * death yet.
   */
  readonly isGivenUp: boolean;
  /**
   * True if we are joining the cluster, and either join through the reporting peer or still accept new members from any
   * peer.
   */
  readonly isJoining: boolean;
  /**
   * The number of members that the reporting peer has introduced to us, and that we listed on its word alone. It
   * includes such members that were recently removed.
   */
  readonly told: number;
  /** The number of members that we list. */
  readonly listed: number;
  /**
   * The number of members that are too new to count as established. It covers the members that we list and that any
   * peer has introduced since we joined.
   */
  readonly newcomers: number;
  /** The number of recently introduced members that were removed without ever having answered us. */
  readonly silent: number;
}

/**
 * Decides whether a member that is new to us is listed immediately (`listed`), or must first answer a dial
 * (`candidate`).
 */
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

/** Tracks the new members that have not answered us yet, and which peer introduced each of them. */
export class Newcomers implements Module {
  readonly #context: NewcomersContext;
  /**
   * The recently introduced members, each with the peer that reported it. Includes members that have been removed
   * since.
   */
  readonly #introduced: NewcomerClaims;
  /** The introduced members that are still listed. */
  readonly #listed = new Set<string>();
  readonly #candidates: NewcomerClaims;
  /**
   * For each reported member that must answer a dial before we list it: when we last dialled it without backoff, and
   * its generation and incarnation at that time.
   */
  readonly #dialled = new Map<string, Dialled>();
  /** The introduced members that were removed without ever having answered. */
  readonly #silent: NewcomerClaims;
  readonly #dead: RecentlyDead;
  /** When we began to join; undefined if we are not joining. */
  #joiningSinceMs: number | undefined;
  /**
   * The member that we join through: the first member that we reached while alone, or else the first seed that we
   * reached. We trust only this member's list, because any peer that we meet later could falsely claim to be a member.
   */
  #joinedBy = "";
  /** Whether our list has matched another peer's since we began to join. */
  #hasAgreed = false;
  /**
   * The address of the member that we join through, if it was too busy to send its member list in this ping period.
   * Otherwise empty.
   */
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
   * Called when our member list matches another peer's. This ends our joining phase, in which we receive members in
   * bulk. The phase still lasts a minimum time, because a few peers that start together soon have matching lists
   * without knowing the rest of the cluster.
   */
  onAgreed(now: number): void {
    this.#hasAgreed = true;
    const sinceMs = this.#joiningSinceMs ?? now;
    const leastMs = Math.max(this.#context.timing.pingPeriodMs, NEWCOMER_MS);
    if (now - sinceMs > leastMs) this.#joiningSinceMs = undefined;
  }

  /**
   * Returns the member from which we are fetching the member list while we join, or undefined once we have the list.
   * That member may answer slowly when many peers join at once.
   */
  joiningThrough(now: number): string | undefined {
    const isLearning = !this.#hasAgreed && this.#isJoiningBy(this.#joinedBy, now);
    return isLearning ? this.#joinedBy : undefined;
  }

  /**
   * Whether a new member that the peer `from` reports may be listed immediately. If not, the member must answer a dial
   * before it is listed.
   */
  admits(record: MemberRecord, from: string, now: number): boolean {
    const { table, links } = this.#context;
    const { address } = record;
    // Accept the record without a dial if its incarnation is no later than that of the record we hold. Such a record
    // cannot revive a dead member.
    const held = table.get(address)?.record;
    if (held !== undefined && !isLaterIncarnation(record, held)) return true;
    this.#sendLeaveRecord(record, from);
    // A member that failed to answer earlier needs no new dial if it has a ready link to us.
    const isSilent = this.#silent.has(address) && links.readyTo(address) === undefined;
    const isDead = isSilent || this.#dead.isBeforeEnd(record);
    const isGivenUp = isDead && table.live(address) === undefined;
    // Accept a member that was introduced earlier, unless we consider it dead. The member already counts against the
    // quota of the peer that introduced it, so do not count it again.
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
   * If a peer reports a member as live that has recently left, sends that peer the member's `left` record. After the
   * tombstone is evicted, no exchange would inform a peer that missed the leave.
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
   * Called when a linked peer announces `address` in its hello. We fully trust the address only if we dialled it,
   * because otherwise one peer could pose as many.
   */
  onLinked({ isReached, purpose }: LinkState, address: string, now: number): void {
    this.#context.table.setUnproven(address, false);
    if (isReached) this.#onReached(address, purpose?.type === "seed", now);
  }

  #onReached(address: string, isSeed: boolean, now: number): void {
    // Start joining through this member if we are alone, or if it is the first seed that we reach. We may already list
    // other members by then, because members that were dialling our previous process can connect to us first.
    if (this.#context.table.isAlone || (isSeed && this.#joinedBy === "")) {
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
   * Called when a member is removed from the list. The member still counts against the quota of the peer that
   * introduced it, because otherwise a malicious peer could immediately invent more members.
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
   * Asks the member that we join through for its member list again, if it was too busy before. Reports from other
   * members may fill only half of our table, so a large list must come from that member.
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
      // We have already queued a dial for this member, but congestion may have dropped it, so queue the dial again. If
      // the earlier dial ran and failed, the queue's back-off still applies.
      if (!isNews) return void dials.suggest(address, now);
    } else if (this.#candidates.of(reporter) >= most) {
      return rejections.add("candidates-full", address);
    } else this.#candidates.add(address, reporter, now);
    this.#dialled.set(address, { generation, incarnation, atMs: now });
    // Close the links to earlier processes at this address. They do not prove that the newly reported process exists.
    control.closeBefore(address, generation);
    dials.cancelBackoff(address, now);
    dials.suggest(address, now);
  }

  /**
   * Whether we accept new members from any peer without dialling them, which we do while we are joining. When many
   * members start at once, they learn of each other before established members report them, and they cannot all dial
   * each other. The limit in `#hasFewUnproven` keeps a malicious peer from filling our list with invented members.
   */
  #isWelcome(now: number): boolean {
    return this.#isJoiningBy(this.#joinedBy, now) && this.#hasFewUnproven;
  }

  /**
   * True while recently introduced, unverified members fill less than half of `maxMembers`. A member is unverified
   * until we have reached it by a dial, because the reporting peer may have invented it.
   */
  get #hasFewUnproven(): boolean {
    return this.#listed.size < this.#context.limits.maxMembers / 2;
  }

  /** True while we are joining the cluster through the member `from`. */
  #isJoiningBy(from: string, now: number): boolean {
    const { provingMs } = this.#context.timing;
    if (this.#joiningSinceMs === undefined || from !== this.#joinedBy) return false;
    return now - this.#joiningSinceMs < provingMs;
  }

  /**
   * Returns the key of the quota that applies to members introduced by the peer `from`. An established peer has its own
   * quota. Peers that are new or that we do not list share one quota, under the empty key, because one peer may pose as
   * many.
   */
  #reporter(from: string): string {
    const isKnown = this.#context.table.live(from) !== undefined && !this.#introduced.has(from);
    return isKnown ? from : "";
  }
}
