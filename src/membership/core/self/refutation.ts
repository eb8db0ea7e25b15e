// Refutes other peers' claims about this peer. Unconfirmed claims are refuted immediately, unless this peer has failed
// recently. A confirmed failure declaration is normally refuted after most of this peer's watchers have been acking its
// probes for as long as the rejoin back-off requires.

import { TROUBLE_MEMORY_MS } from "../../../base/core/timing/native-timing.js";
import type { LocalHealth } from "../detection/local-health.js";
import type { Prober } from "../detection/prober.js";
import type { FactHandlers, Module, ModuleContext } from "../links/module.js";
import type { RumorSender } from "../overlay/rumor-sender.js";
import type { MemberRecord } from "../table/member-record.js";
import { compareLiveness } from "../table/merge.js";
import { MAX_COUNTER, superseding } from "../table/own-member.js";
import { RejoinBackoff } from "./rejoin-backoff.js";

/**
 * How many of our watchers must list us as failed to confirm the failure for our rejoin back-off, capped at the number
 * of watchers. With two, a single malicious peer cannot have invented the failure.
 */
const MANY_HOLD = 2;
const MAX_OUTCOMES = 32;
/**
 * How many members must miss our probes before we blame our own network, capped at the number of our neighbours. One
 * member is not enough, because it may stay silent on purpose.
 */
const FEW_SILENT = 3;
/**
 * If timely acks resume this many times after missed probes, we assume an unreliable network and not a single outage.
 */
const FEW_RETURNS = 3;
/**
 * The maximum number of substitute members to probe before rejoining after a declared failure. They are probed instead
 * of our neighbours if most of our neighbours have never answered us.
 */
const FEW_JUDGES = 8;

/**
 * How a claim about a member, such as a declaration of its failure, reached us:
 * - `passed`: as a rumor of a declaration that most of the member's watchers confirmed;
 * - `reported`: as a failure report, which has not taken effect yet, even at its sender;
 * - `exchanged`: as the other side's record in an exchange, which does not show whether most watchers confirmed it.
 */
export type ClaimKind = "passed" | "reported" | "exchanged";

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

/**
 * One round of the probes that a peer sends after it was declared failed, to check its network before it rejoins. Holds
 * the watchers that were probed, and the watchers that acked in time.
 */
interface Round {
  readonly asked: ReadonlySet<string>;
  /**
   * If true, a timely ack from any member counts for this round of probes, not only an ack from a member in `asked`.
   */
  readonly isOpen: boolean;
  readonly timely: Set<string>;
}

/** Handles other peers' claims about this peer. */
export class Refutation implements Module {
  readonly #context: RefutationContext;
  readonly #rejoinBackoff = new RejoinBackoff();
  #round: Round = { asked: new Set(), isOpen: false, timely: new Set() };
  /**
   * The members that we may still probe a second time if the link closes during the first probe. Each member gets one
   * such retry in each round of probes that we send before rejoining.
   */
  #repeatable = new Set<string>();
  /**
   * The latest declaration that this peer has failed. `heldBy` holds the watchers that list us as failed. `mayCount` is
   * true while the declaration may still be counted towards our rejoin back-off.
   */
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
    // While we wait to rejoin, retry a probe once if its link closes. After a stall, we may have sent the probe on a
    // link that the other side had already closed, before we read its closing frame.
    "probe-lost": ({ address }, now) => {
      if (this.#rejoinBackoff.isOn && this.#repeatable.delete(address))
        this.#context.prober.probe(address, now);
    },
    stalled: ({ durationMs }, now) => {
      this.#stalledAtMs = now;
      // If other peers now declare us failed, a stall this long is the likely cause. Forget the probes that we missed
      // in earlier outages, so that we do not wrongly conclude that our network is bad.
      if (durationMs >= this.#context.timing.probeTimeoutMs) this.#outcomes.length = 0;
    },
  };

  constructor(context: RefutationContext) {
    this.#context = context;
  }

  /**
   * Handles a record of this peer that `from` sent, such as a claim that we have failed. If we have not failed
   * recently, we refute an unconfirmed claim immediately.
   */
  onClaim(claim: MemberRecord, claimKind: ClaimKind, from: string, now: number): void {
    const { table, rumorSender } = this.#context;
    const { own } = table;
    const isDeclaration =
      claim.generation === own.generation &&
      claim.status !== "live" &&
      compareLiveness(claim, own) > 0;
    if (!isDeclaration || this.#canRefuteAtOnce(claim, claimKind, now)) {
      const risen = superseding(own, claim);
      if (isDeclaration && claim.status === "failed") this.#noteDeclaration(claim, now);
      if (claimKind !== "reported") this.#noteHeld(claim, from, now);
      if (risen === undefined) return;
      if (isDeclaration) this.#noteRefuted(risen, now);
      rumorSender.announce(risen, now);
      return;
    }
    // Until we refute the declaration of our failure, we store it as every other peer does. That keeps the hash of our
    // member list equal to theirs.
    const { incarnation, status, expiresAt, failureNote } = claim;
    table.merge({ ...own, incarnation, status, expiresAt, failureNote });
    if (!this.#rejoinBackoff.isOn) this.#beginRejoinBackoff(claim, now);
    if (claimKind !== "reported") this.#noteHeld(claim, from, now);
  }

  /**
   * Whether we refute this claim about us immediately, without first probing our watchers. We never do while we are
   * waiting to rejoin. Otherwise, we do in two cases:
   * - The claim says that we have left or are forgotten, which no watcher can have observed.
   * - The claim says that we have failed, we have not failed recently, and either the claim is unconfirmed or this
   *   process is overloaded.
   */
  #canRefuteAtOnce({ status }: MemberRecord, claimKind: ClaimKind, now: number): boolean {
    if (this.#rejoinBackoff.isOn) return false;
    if (status !== "failed") return true;
    // If this process keeps stalling, it was probably declared failed because of overload. It may then refute even a
    // confirmed declaration immediately, because the overload would also delay the probes that normally precede a
    // rejoin.
    const isOverloaded =
      this.#context.health.score > 1 && now - this.#stalledAtMs < TROUBLE_MEMORY_MS;
    return (claimKind !== "passed" || isOverloaded) && !this.#rejoinBackoff.hasFailedLately(now);
  }

  #beginRejoinBackoff(claim: MemberRecord, now: number): void {
    this.#rejoinBackoff.begin(now);
    this.#noteDeclaration(claim, now);
    this.#beginRound(now);
  }

  /**
   * Starts tracking a new declaration that we have failed. The declaration can count towards our rejoin back-off only
   * if our own network seems to be bad. If most members also miss our probes, it counts even if no watcher confirms it.
   */
  #noteDeclaration({ generation, incarnation }: MemberRecord, now: number): void {
    const mayCount = this.#isOwnNetworkAtFault(now);
    this.#declaration = { generation, incarnation, heldBy: new Set(), mayCount };
    if (this.#areMostMembersSilent(now)) this.#count(now);
  }

  /**
   * Whether our own network seems to be bad: several members that we still list as live have missed our probes. Stalls
   * and splits do not match this test, and are no reason to delay a rejoin. A stalled peer sees no missed probes, and
   * in a split the unreachable members are declared failed.
   */
  #isOwnNetworkAtFault(now: number): boolean {
    const { table } = this.#context;
    const missed = this.#recentOutcomes(now).filter(({ address, incarnation, isTimely }) => {
      const record = table.get(address)?.record;
      return !isTimely && record?.status === "live" && record.incarnation === incarnation;
    });
    return new Set(missed.map(({ address }) => address)).size >= this.#few && !this.#isSplit(now);
  }

  /**
   * True if some members acked all our probes while other members missed them. That indicates a split, because a bad
   * connection of our own would affect every member.
   */
  #isSplit(now: number): boolean {
    const recent = this.#recentOutcomes(now);
    const misses = recent.filter(({ isTimely }) => !isTimely);
    const missing = new Set(misses.map(({ address }) => address));
    const [firstMs, lastMs] = [misses[0]?.atMs ?? 0, misses.at(-1)?.atMs ?? 0];
    const acks = recent.filter(({ isTimely, atMs }) => isTimely && atMs > firstMs && atMs < lastMs);
    const steady = acks.map(({ address }) => address).filter((address) => !missing.has(address));
    // We assume a split if most acks come from members that missed no probe, or if one such member has acked often. The
    // second test is needed after two splits in a row: the acks from the healthy time between the splits then outnumber
    // the acks from our side of the current split.
    const isOften = (one: string) => steady.filter((other) => other === one).length >= FEW_RETURNS;
    return 2 * steady.length > acks.length || steady.some(isOften);
  }

  get #few(): number {
    return Math.max(1, Math.min(FEW_SILENT, this.#context.table.neighbours().size));
  }

  /** Records the outcome of a probe. Unlisted members are ignored, because their silence is expected. */
  #noteOutcome(address: string, isTimely: boolean, atMs: number): void {
    const incarnation = this.#context.table.live(address)?.record.incarnation;
    if (incarnation === undefined) return;
    // Keep the outcomes sorted by the time at which their probes were sent. They can arrive out of order: when an outage
    // ends, new probes are acked before the old probes time out.
    const index = this.#outcomes.findLastIndex((earlier) => earlier.atMs <= atMs) + 1;
    this.#outcomes.splice(index, 0, { address, incarnation, isTimely, atMs });
    if (this.#outcomes.length > MAX_OUTCOMES) this.#outcomes.shift();
  }

  /** True if most of the members that we probed recently missed most of our probes. */
  #areMostMembersSilent(now: number): boolean {
    const balances = new Map<string, number>();
    for (const { address, isTimely } of this.#recentOutcomes(now)) {
      balances.set(address, (balances.get(address) ?? 0) + (isTimely ? 1 : -1));
    }
    const silent = [...balances.values()].filter((balance) => balance < 0).length;
    return silent >= this.#few && 2 * silent > balances.size;
  }

  /**
   * Whether our own network seems to be flaky: most members miss most of our probes, yet acks keep resuming. In a clean
   * outage or a stall, by contrast, all acks stop and then all resume. A split also produces alternating acks and
   * misses, so `#isOwnNetworkAtFault` is used to rule out a split.
   */
  #hasFlakyConnection(now: number): boolean {
    const recent = this.#recentOutcomes(now);
    const returns = recent.filter(
      ({ isTimely }, index) => isTimely && recent[index - 1]?.isTimely === false,
    );
    if (returns.length < FEW_RETURNS) return false;
    return this.#areMostMembersSilent(now) && this.#isOwnNetworkAtFault(now);
  }

  #recentOutcomes(now: number): readonly Outcome[] {
    return this.#outcomes.filter(({ atMs }) => now - atMs < TROUBLE_MEMORY_MS);
  }

  #count(now: number): void {
    if (!this.#declaration.mayCount) return;
    this.#declaration.mayCount = false;
    this.#rejoinBackoff.confirm(now);
  }

  /**
   * Records that `from` lists us as failed. When several of our watchers do, and our own network seemed to be bad, the
   * failure counts towards our rejoin back-off, even if they report it after we have rejoined.
   */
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

  /**
   * Called once per ping period. While we are declared failed and wait to rejoin, checks whether most watchers acked
   * the current round of probes. Then either rejoins or starts the next round.
   */
  onPeriod(now: number): void {
    if (!this.#rejoinBackoff.isOn) return;
    const { asked, timely } = this.#round;
    const isSound = asked.size === 0 || 2 * timely.size > asked.size;
    if (this.#mayRejoin(isSound, now)) this.#rise(now);
    else this.#beginRound(now);
  }

  /** A probe of ours was not answered in time. */
  onMissed(address: string, sentAtMs: number): void {
    this.#noteOutcome(address, false, sentAtMs);
  }

  /**
   * Handles a probe of ours that was answered in time. An ack that took longer than the base probe timeout still counts
   * towards a rejoin, but is also recorded as evidence that our connection is bad.
   */
  onTimely(address: string, now: number, sentAtMs: number = now): void {
    // Compare with the base timeout, because poor local health lengthens our timeouts and would hide a bad connection.
    // A slow ack is excused if we stalled after sending the probe.
    const isSlow = now - sentAtMs > this.#context.timing.probeTimeoutMs;
    this.#noteOutcome(address, !isSlow || sentAtMs <= this.#stalledAtMs, sentAtMs);
    if (!this.#rejoinBackoff.isOn) return;
    const { asked, isOpen, timely } = this.#round;
    if (isOpen || asked.has(address)) timely.add(address);
    if (2 * timely.size > asked.size && this.#mayRejoin(true, now)) this.#rise(now);
  }

  /**
   * Whether we may rejoin now, after having been declared failed. `isSound` is true if most watchers acked the latest
   * round of probes. The method first rechecks whether our network is flaky. An idle peer sends few probes, so a bad
   * network often shows only in the probes that precede a rejoin.
   */
  #mayRejoin(isSound: boolean, now: number): boolean {
    if (this.#hasFlakyConnection(now)) {
      this.#rejoinBackoff.onBadLine();
      this.#rejoinBackoff.confirm(now);
    }
    return this.#rejoinBackoff.onRound(isSound, now);
  }

  #beginRound(now: number): void {
    const neighbours = this.#context.table.neighbours();
    const answered = [...neighbours].filter((address) => this.#hasAnswered(address)).length;
    // If most neighbours have never answered us, let an ack from any member count towards our rejoin. Those neighbours
    // may be dead or may not exist. We cannot declare them failed while we are declared failed ourselves, so we would
    // otherwise wait for their acks indefinitely.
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

  /** True if the member at `address` is listed as live, and has answered us before. */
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
