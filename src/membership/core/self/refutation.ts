// Refutes what others say about this peer. It refutes mere claims at once. It refutes a declaration once most
// of its watchers have acked for as long as the rejoin back-off requires.

import { TROUBLE_MEMORY_MS } from "../../../base/core/native-timing.js";
import type { LocalHealth } from "../detection/local-health.js";
import type { Prober } from "../detection/prober.js";
import type { FactHandlers, Module, ModuleContext } from "../links/module.js";
import type { RumorSender } from "../overlay/rumor-sender.js";
import type { MemberRecord } from "../table/member-record.js";
import { compareLife } from "../table/merge.js";
import { MAX_COUNTER, risenAbove } from "../table/own-member.js";
import { RejoinBackoff } from "./rejoin-backoff.js";

/** A declaration that this many of our watchers hold cannot be the invention of one liar. */
const MANY_HOLD = 2;
const MAX_OUTCOMES = 32;
/** Minimum number of silent members, or all if there are fewer. One is not enough: it may stay silent on purpose. */
const FEW_SILENT = 3;
/** Acks that resume this many times after a miss mean a bad network, not a single outage. */
const FEW_RETURNS = 3;
/** The number of members to probe if most of our neighbours have never answered us. */
const FEW_JUDGES = 8;

/**
 * How a claim about a member arrived:
 * - `passed`: as a declaration that most watchers agreed on;
 * - `reported`: as a declaration that has not taken effect yet, even at its sender;
 * - `exchanged`: as the other side's record in an exchange, which does not show whether most agreed.
 */
export type ClaimKind = "passed" | "reported" | "exchanged";

/** The dependencies of {@link Refutation}. */
export interface RefutationContext
  extends ModuleContext<"table" | "peerStatistics" | "history" | "memberEvents"> {
  readonly rumorSender: RumorSender;
  readonly prober: Prober;
  readonly health: LocalHealth;
}

/** The outcome of one of our probes. */
interface Outcome {
  readonly address: string;
  readonly incarnation: number;
  readonly isTimely: boolean;
  /** When the probe was sent. */
  readonly atMs: number;
}

/** The watchers that we probed in order to rejoin, and those that acked in time. */
interface Round {
  readonly asked: ReadonlySet<string>;
  /** Whether acks from members that were probed for another reason also count. */
  readonly isOpen: boolean;
  readonly timely: Set<string>;
}

/** Handles other peers' claims about this peer. */
export class Refutation implements Module {
  readonly #context: RefutationContext;
  readonly #rejoinBackoff = new RejoinBackoff();
  #round: Round = { asked: new Set(), isOpen: false, timely: new Set() };
  /** The members of the round whose probe has not been repeated. */
  #repeatable = new Set<string>();
  /** The latest declaration, the watchers that hold it, and whether it may still count as a failure. */
  #declaration = { generation: -1, incarnation: -1, heldBy: new Set<string>(), mayCount: false };
  /** The outcomes of our latest probes. */
  readonly #outcomes: Outcome[] = [];
  #stalledAtMs = Number.NEGATIVE_INFINITY;

  readonly facts: FactHandlers = {
    period: (_, now) => this.onPeriod(now),
    "probe-missed": ({ address, sentAtMs }) => this.onMissed(address, sentAtMs),
    "probe-answered": ({ address, isTimely, sentAtMs }, now) => {
      if (isTimely) this.onTimely(address, now, sentAtMs);
    },
    // After a stall, the round begins on links whose goodbye is still unread.
    "probe-lost": ({ address }, now) => {
      if (this.#rejoinBackoff.isOn && this.#repeatable.delete(address))
        this.#context.prober.probe(address, now);
    },
    stalled: ({ durationMs }, now) => {
      this.#stalledAtMs = now;
      // Such a stall explains the declaration that follows, so the misses of an earlier outage must not.
      if (durationMs >= this.#context.timing.probeTimeoutMs) this.#outcomes.length = 0;
    },
  };

  constructor(context: RefutationContext) {
    this.#context = context;
  }

  /** Handles a claim of `from` about us. A peer without recent failures refutes an unconfirmed claim at once. */
  onClaim(claim: MemberRecord, claimKind: ClaimKind, from: string, now: number): void {
    const { table, rumorSender } = this.#context;
    const { own } = table;
    const isDeclaration =
      claim.generation === own.generation && claim.status !== "live" && compareLife(claim, own) > 0;
    if (!isDeclaration || this.#isMereWord(claim, claimKind, now)) {
      const risen = risenAbove(own, claim);
      if (isDeclaration && claim.status === "failed") this.#noteDeclaration(claim, now);
      if (claimKind !== "reported") this.#noteHeld(claim, from, now);
      if (risen === undefined) return;
      if (isDeclaration) this.#noteRefuted(risen, now);
      rumorSender.announce(risen, now);
      return;
    }
    // We hold the declaration like all others until we refute it, so that our fingerprints are equal.
    const { incarnation, status, expiresAt, failureNote } = claim;
    table.merge({ ...own, incarnation, status, expiresAt, failureNote });
    if (!this.#rejoinBackoff.isOn) this.#beginRejoinBackoff(claim, now);
    if (claimKind !== "reported") this.#noteHeld(claim, from, now);
  }

  /**
   * True for claims that we refute at once: unconfirmed ones, unless we failed lately; and claims that we left
   * or are forgotten, which no watcher can observe.
   */
  #isMereWord({ status }: MemberRecord, claimKind: ClaimKind, now: number): boolean {
    if (this.#rejoinBackoff.isOn) return false;
    if (status !== "failed") return true;
    // Repeated stalls explain the declaration, and a round of probes would wait behind the same load.
    const isOverloaded =
      this.#context.health.score > 1 && now - this.#stalledAtMs < TROUBLE_MEMORY_MS;
    return (claimKind !== "passed" || isOverloaded) && !this.#rejoinBackoff.hasFailedLately(now);
  }

  #beginRejoinBackoff(claim: MemberRecord, now: number): void {
    this.#rejoinBackoff.begin(now);
    this.#noteDeclaration(claim, now);
    this.#beginRound(now);
  }

  /** A failure that we saw ourselves counts even if no watcher holds it. */
  #noteDeclaration({ generation, incarnation }: MemberRecord, now: number): void {
    const mayCount = this.#isOwnNetworkAtFault(now);
    this.#declaration = { generation, incarnation, heldBy: new Set(), mayCount };
    if (this.#isInTrouble(now)) this.#count(now);
  }

  /**
   * True when several members that are still live missed our probes. A peer that stalled has seen no misses,
   * and the other side of a split was declared failed by ours: neither is a reason to stay out.
   */
  #isOwnNetworkAtFault(now: number): boolean {
    const { table } = this.#context;
    const missed = this.#recentOutcomes(now).filter(({ address, incarnation, isTimely }) => {
      const record = table.get(address)?.record;
      return !isTimely && record?.status === "live" && record.incarnation === incarnation;
    });
    return new Set(missed.map(({ address }) => address)).size >= this.#few && !this.#isSplit(now);
  }

  /** True if some members acked all our probes while others missed them. A bad line spares nobody. */
  #isSplit(now: number): boolean {
    const recent = this.#recentOutcomes(now);
    const misses = recent.filter(({ isTimely }) => !isTimely);
    const missing = new Set(misses.map(({ address }) => address));
    const [firstMs, lastMs] = [misses[0]?.atMs ?? 0, misses.at(-1)?.atMs ?? 0];
    const acks = recent.filter(({ isTimely, atMs }) => isTimely && atMs > firstMs && atMs < lastMs);
    const steady = acks.map(({ address }) => address).filter((address) => !missing.has(address));
    // After an earlier split, the acks of the time in between outnumber those of our own side.
    const isOften = (one: string) => steady.filter((other) => other === one).length >= FEW_RETURNS;
    return 2 * steady.length > acks.length || steady.some(isOften);
  }

  get #few(): number {
    return Math.max(1, Math.min(FEW_SILENT, this.#context.table.neighbours().size));
  }

  /** Ignores unlisted members, whose silence is expected. */
  #noteOutcome(address: string, isTimely: boolean, atMs: number): void {
    const incarnation = this.#context.table.live(address)?.record.incarnation;
    if (incarnation === undefined) return;
    this.#outcomes.push({ address, incarnation, isTimely, atMs });
    // When an outage ends, the acks of new probes overtake the timeouts of old ones.
    this.#outcomes.sort((one, other) => one.atMs - other.atMs);
    if (this.#outcomes.length > MAX_OUTCOMES) this.#outcomes.shift();
  }

  /** True if most of the members that we probed recently missed most of our probes. */
  #isInTrouble(now: number): boolean {
    const balances = new Map<string, number>();
    for (const { address, isTimely } of this.#recentOutcomes(now)) {
      balances.set(address, (balances.get(address) ?? 0) + (isTimely ? 1 : -1));
    }
    const silent = [...balances.values()].filter((balance) => balance < 0).length;
    return silent >= this.#few && 2 * silent > balances.size;
  }

  /**
   * True when most acks came and went. A peer that was cut off or stalled misses all of them, and then none. In a split,
   * the acks of its own side alternate with the misses of the other.
   */
  #isOnBadLine(now: number): boolean {
    const recent = this.#recentOutcomes(now);
    const returns = recent.filter(
      ({ isTimely }, index) => isTimely && recent[index - 1]?.isTimely === false,
    );
    if (returns.length < FEW_RETURNS) return false;
    return this.#isInTrouble(now) && this.#isOwnNetworkAtFault(now);
  }

  #recentOutcomes(now: number): readonly Outcome[] {
    return this.#outcomes.filter(({ atMs }) => now - atMs < TROUBLE_MEMORY_MS);
  }

  #count(now: number): void {
    if (!this.#declaration.mayCount) return;
    this.#declaration.mayCount = false;
    this.#rejoinBackoff.confirm(now);
  }

  /** A declaration counts once several of our watchers hold it, even if they tell us after we have rejoined. */
  #noteHeld({ generation, incarnation, status }: MemberRecord, from: string, now: number): void {
    const held = this.#declaration;
    const isSame = generation === held.generation && incarnation === held.incarnation;
    if (!isSame || status !== "failed") return;
    const watchers = this.#context.table.neighbours();
    if (watchers.size > 0 && !watchers.has(from)) return;
    held.heldBy.add(from);
    const needed = Math.max(1, Math.min(MANY_HOLD, watchers.size));
    if (held.heldBy.size >= needed) this.#count(now);
  }

  /** Once a ping period. */
  onPeriod(now: number): void {
    if (!this.#rejoinBackoff.isOn) return;
    const { asked, timely } = this.#round;
    const isSound = asked.size === 0 || 2 * timely.size > asked.size;
    if (this.#mayRise(isSound, now)) this.#rise(now);
    else this.#beginRound(now);
  }

  /** A probe of ours was not answered in time. */
  onMissed(address: string, sentAtMs: number): void {
    this.#noteOutcome(address, false, sentAtMs);
  }

  /** A probe of ours was answered in time. A slow ack counts for the round, but also as a sign of a bad line. */
  onTimely(address: string, now: number, sentAtMs: number = now): void {
    // Bad local health stretches our timeouts, which would hide a bad line. Our own stall explains a slow ack.
    const isSlow = now - sentAtMs > this.#context.timing.probeTimeoutMs;
    this.#noteOutcome(address, !isSlow || sentAtMs <= this.#stalledAtMs, sentAtMs);
    if (!this.#rejoinBackoff.isOn) return;
    const { asked, isOpen, timely } = this.#round;
    if (isOpen || asked.has(address)) timely.add(address);
    if (2 * timely.size > asked.size && this.#mayRise(true, now)) this.#rise(now);
  }

  /** A bad line often shows only in the rounds, since a peer at rest sends few probes. */
  #mayRise(isSound: boolean, now: number): boolean {
    if (this.#isOnBadLine(now)) {
      this.#rejoinBackoff.onBadLine();
      this.#rejoinBackoff.confirm(now);
    }
    return this.#rejoinBackoff.onRound(isSound, now);
  }

  #beginRound(now: number): void {
    const neighbours = this.#context.table.neighbours();
    const answered = [...neighbours].filter((address) => this.#hasAnswered(address)).length;
    // Our neighbours may be dead or invented. A peer that was declared failed declares no failures, so it would
    // wait for them for ever. In that case any member that answers counts.
    const isOpen = 2 * answered < neighbours.size;
    const others = isOpen ? this.#someThatAnswered() : [];
    const asked = others.length > 0 ? new Set(others) : neighbours;
    this.#round = { asked, isOpen, timely: new Set() };
    this.#repeatable = new Set(asked);
    for (const address of asked) this.#context.prober.probe(address, now);
  }

  #someThatAnswered(): string[] {
    const some: string[] = [];
    for (const { address } of this.#context.table.entries()) {
      if (some.length < FEW_JUDGES && this.#hasAnswered(address)) some.push(address);
    }
    return some;
  }

  /** True when that member is listed, and has answered us before. */
  #hasAnswered(address: string): boolean {
    const { table, peerStatistics } = this.#context;
    return (
      table.live(address) !== undefined && peerStatistics.of(address).roundTripMs !== undefined
    );
  }

  #rise(now: number): void {
    const { table, rumorSender } = this.#context;
    const { own } = table;
    const incarnation = own.incarnation + 1;
    const next = incarnation > MAX_COUNTER ? { generation: own.generation + 1 } : { incarnation };
    const risen: MemberRecord = { ...own, incarnation: 0, ...next };
    this.#noteRefuted(risen, now);
    rumorSender.announce({ ...risen, status: "live", expiresAt: 0, failureNote: undefined }, now);
  }

  #noteRefuted({ address, incarnation }: MemberRecord, now: number): void {
    const { table, history, counters, memberEvents } = this.#context;
    counters.nativeRefutations += 1;
    history.add(address, { type: "refuted", incarnation }, now);
    memberEvents.onRefuted(table.own, incarnation);
  }
}
