// Admits members that are new to us. Records are unsigned, so a reporter may have invented one. We still list
// it at once, or a join would need every peer to dial every other. But each reporter has a share; a member
// beyond it is a candidate, which we dial and list once it answers. A listed member that has not answered us
// displaces no neighbour (see `MembershipTable.neighbours`).

import { CANDIDATE_REDIAL_MS, NEWCOMER_MS } from "../../../base/core/native-timing.js";
import type { LinkControl } from "../links/link-control.js";
import type { LinkState } from "../links/link-table.js";
import type { FactHandlers, Module, ModuleContext } from "../links/module.js";
import type { MemberRecord } from "../table/member-record.js";
import { type Boot, isSaidAfter } from "../table/merge.js";
import { RecentlyDead } from "../table/recently-dead.js";
import { NewcomerClaims } from "./newcomer-claims.js";

/** The number of unproven members that any reporter may introduce. */
export const FEW_NEWCOMERS = 8;
/** A reporter may instead introduce up to this fraction of the list, which mass joins need. */
const MOST_OF_LIST = 1 / 2;
/**
 * The larger share ends at this many newcomers per established member, or reporters would raise each other's shares.
 */
const MOST_OF_OTHERS = 4;
/** It also ends if more than this fraction of the list turned out to be silent newcomers. */
const SILENT_OF_LIST = 1 / 8;
/** The account for members reported while we were joining. Afterwards they count against no reporter's share. */
const JOINED_WITH_US = "joined with us";
/** The part of all candidates that one reporter may bring. */
const CANDIDATES_OF_ALL = 1 / 8;

/** What we know when a reporter introduces a member that is new to us. */
export interface Introduction {
  /** The member introduces itself, over a link. */
  readonly isFirstHand: boolean;
  /** The member died recently, though its tombstone may have been evicted. Others may not know that yet. */
  readonly isGivenUp: boolean;
  /** We are joining through this reporter. */
  readonly isJoining: boolean;
  /** Members that we list, or recently listed, on this reporter's word alone. */
  readonly told: number;
  /** Members that we list. */
  readonly listed: number;
  /** Listed members that are newcomers from any reporter since we joined. */
  readonly newcomers: number;
  /** Recent newcomers that were given up without ever having answered us. */
  readonly silent: number;
}

/** Whether a member that is new to us is listed, or has to answer us first. */
export function placeOf(introduction: Introduction): "listed" | "candidate" {
  const { isFirstHand, isGivenUp, isJoining, told, listed, newcomers, silent } = introduction;
  if (isFirstHand) return "listed";
  if (isGivenUp) return "candidate";
  if (isJoining) return "listed";
  const isPlausible = silent <= Math.max(FEW_NEWCOMERS, listed * SILENT_OF_LIST);
  const isRoom = newcomers < MOST_OF_OTHERS * (listed - newcomers);
  const share = isPlausible && isRoom ? listed * MOST_OF_LIST : 0;
  return told < Math.max(FEW_NEWCOMERS, share) ? "listed" : "candidate";
}

/** The dependencies of {@link Newcomers}. */
export interface NewcomersContext extends ModuleContext<"table" | "links" | "dials"> {
  readonly control: LinkControl;
}

interface Dialled extends Boot {
  readonly atMs: number;
}

/** The members that have not answered us yet, by reporter. */
export class Newcomers implements Module {
  readonly #context: NewcomersContext;
  /** Introduced members, whether still listed or given up since. */
  readonly #told: NewcomerClaims;
  /** The introduced members that are still listed. */
  readonly #listed = new Set<string>();
  readonly #candidates: NewcomerClaims;
  /** The boot for which each candidate was last dialled at once, and when. */
  readonly #dialled = new Map<string, Dialled>();
  /** Members given up without an answer. */
  readonly #silent: NewcomerClaims;
  readonly #dead: RecentlyDead;
  /** When we began to join; undefined if we are not joining. */
  #joiningSinceMs: number | undefined;
  /** The member that we reached while alone, or else our first seed. Any later peer could merely claim to be a member. */
  #joinedBy = "";
  /** Whether our list has matched another peer's since then. */
  #hasAgreed = false;
  /** That member, if it was too busy to send its list in this period. */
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
    this.#told = new NewcomerClaims(provingMs);
    this.#candidates = new NewcomerClaims(provingMs);
    this.#silent = new NewcomerClaims(provingMs);
    this.#dead = new RecentlyDead(provingMs, limits.maxMembers);
  }

  /**
   * Our list matches another peer's, so further changes arrive one by one. But among peers that start together,
   * a few soon agree while they still know no others.
   */
  onAgreed(now: number): void {
    this.#hasAgreed = true;
    const sinceMs = this.#joiningSinceMs ?? now;
    const leastMs = Math.max(this.#context.timing.pingPeriodMs, NEWCOMER_MS);
    if (now - sinceMs > leastMs) this.#joiningSinceMs = undefined;
  }

  /** The member from which we learn the list; undefined once we have it. It is busy when many join at once. */
  joiningThrough(now: number): string | undefined {
    const isLearning = !this.#hasAgreed && this.#isJoiningBy(this.#joinedBy, now);
    return isLearning ? this.#joinedBy : undefined;
  }

  /** Whether a member that `from` reports may be listed. If not, it is dialled. */
  admits(record: MemberRecord, from: string, now: number): boolean {
    const { table, links } = this.#context;
    const { address } = record;
    // A record from before a member's death does not revive it, so no dial is needed.
    const held = table.get(address)?.record;
    if (held !== undefined && !isSaidAfter(record, held)) return true;
    this.#tellOfLeave(record, from);
    // A member with its own link speaks for itself, and needs no dial.
    const isSilent = this.#silent.has(address) && links.readyTo(address) === undefined;
    const isDead = isSilent || this.#dead.isBeforeEnd(record);
    const isGivenUp = isDead && table.live(address) === undefined;
    // A member that was reported dead meanwhile, and is already counted.
    if (this.#told.has(address) && !isGivenUp) return true;
    const joinedWithUs = this.#told.of(JOINED_WITH_US);
    const isJoining = this.#isJoiningBy(this.#joinedBy, now);
    const forgiven = !isJoining && this.#areFew ? joinedWithUs : 0;
    const place = placeOf({
      isFirstHand: address === from,
      isGivenUp,
      isJoining: this.#isJoiningBy(from, now) || this.#isWelcome(now),
      told: this.#told.of(this.#reporter(from)) + joinedWithUs - forgiven,
      listed: table.liveCount,
      newcomers: this.#listed.size - forgiven,
      silent: this.#silent.size,
    });
    if (place === "candidate") this.#onCandidate(record, from, now);
    return place === "listed";
  }

  /** A peer that missed a leave learns of it from no exchange once the tombstone is forgotten. */
  #tellOfLeave(record: MemberRecord, reporter: string): void {
    const left = this.leftLately(record.address);
    if (left === undefined || isSaidAfter(record, left)) return;
    const link = this.#context.links.readyTo(reporter);
    if (link !== undefined) this.#context.control.sendRecord(link, left);
  }

  /** The table has merged a new member's record on the word of `from`. */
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
    this.#told.add(address, isFirstHand ? address : reporter, now);
    this.#listed.add(address);
    if (!isFirstHand) this.#context.table.setUnproven(address, true);
  }

  /** A linked peer claims this address. Only if we dialled it do we know that it is not one peer posing as many. */
  onLinked({ isReached, purpose }: LinkState, address: string, now: number): void {
    this.#context.table.setUnproven(address, false);
    if (isReached) this.#onReached(address, purpose?.type === "seed", now);
  }

  #onReached(address: string, isSeed: boolean, now: number): void {
    // Members that still dial our previous boot may reach us before we reach a seed.
    if (this.#context.table.liveCount === 1 || (isSeed && this.#joinedBy === "")) {
      this.#joiningSinceMs = now;
      this.#joinedBy = address;
      this.#hasAgreed = false;
    }
    this.#told.delete(address);
    this.#listed.delete(address);
    this.#silent.delete(address);
  }

  /** The record of a member that left a short while ago, though its tombstone may be forgotten. */
  leftLately(address: string): MemberRecord | undefined {
    const dead = this.#dead.get(address);
    return dead?.status === "left" ? dead : undefined;
  }

  /** The member is no longer listed. Its introduction still counts, or a liar could start again at once. */
  #onDead(record: MemberRecord, now: number): void {
    const { address, status } = record;
    this.#dead.add(record, now);
    this.#listed.delete(address);
    if (status !== "left" && this.#told.has(address)) this.#silent.add(address, "", now);
  }

  #onPeriod(now: number): void {
    const { table, dials } = this.#context;
    this.#askForListAgain(now);
    for (const address of this.#told.takeDue(now)) {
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

  /** Other members may fill only half of the table, so a large list must come from the member that we join through. */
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
      const isNews = isSaidAfter(record, dialled) && now - dialled.atMs >= CANDIDATE_REDIAL_MS;
      // That dial may have been dropped in a congestion. If it has failed, the queue's back-off applies.
      if (!isNews) return void dials.suggest(address, now);
    } else if (this.#candidates.of(reporter) >= most) {
      return rejections.add("candidates-full", address);
    } else this.#candidates.add(address, reporter, now);
    this.#dialled.set(address, { generation, incarnation, atMs: now });
    // A link to the previous process says nothing about this one.
    control.closeBefore(address, generation);
    dials.endRest(address, now);
    dials.suggest(address, now);
  }

  /**
   * In a mass join, newcomers hear of each other sooner than from older members, and cannot all dial each
   * other. A peer that invents members then still cannot fill the list.
   */
  #isWelcome(now: number): boolean {
    return this.#isJoiningBy(this.#joinedBy, now) && this.#areFew;
  }

  /** True while members known only from third parties fill less than half the table. Beyond that, some may be invented. */
  get #areFew(): boolean {
    return this.#listed.size < this.#context.limits.maxMembers / 2;
  }

  /** True while we learn the list from that member. */
  #isJoiningBy(from: string, now: number): boolean {
    const { provingMs } = this.#context.timing;
    if (this.#joiningSinceMs === undefined || from !== this.#joinedBy) return false;
    return now - this.#joiningSinceMs < provingMs;
  }

  /** Newcomers and unlisted peers share one account, since one peer may pose as many. */
  #reporter(from: string): string {
    const isKnown = this.#context.table.live(from) !== undefined && !this.#told.has(from);
    return isKnown ? from : "";
  }
}
