// The suspicion of one member: when it began, which watchers confirm it, and when it times out. This combines SWIM's
// indirect probes and suspicion with Lifeguard's decaying timeout.

import {
  ACK_PATIENCE_MS,
  ASK_ALL_MS,
  COORDINATOR_PATIENCE_MS,
  FIRST_ASKED,
  JUST_DEAD_PERIODS,
  REFUSED_ALONE_MS,
} from "../../../base/core/timing/native-timing.js";
import type { Congestion } from "../links/congestion.js";
import type { IndirectResult } from "../links/frames.js";
import type { History, ProbeResult } from "../table/history.js";
import type { FailureCause, MemberRecord } from "../table/member-record.js";
import type { Isolation, IsolationContext } from "./isolation.js";
import type { ReachabilityChecks } from "./reachability-checks.js";
import { confirmationsNeeded, suspicionMs } from "./suspicion-timeout.js";

/**
 * Slows down the repeated probes of a suspected member. Their interval is multiplied by this factor while this peer has
 * received no recent acks from anyone.
 */
const UNPROVEN_PAUSE = 4;

/** A probe result that confirms a suspicion: the member is silent, or its port is closed. */
export type Confirmation = Exclude<ProbeResult, "reachable">;

/** The decision that a member has failed. */
export interface Declaration {
  readonly cause: FailureCause;
  /** A readable description of the cause, with details that only this peer knows. */
  readonly reason: string;
  /** Whether enough other watchers confirmed the failure for it to take effect at once. */
  readonly isAgreed: boolean;
}

/** An unanswered indirect probe. */
interface IndirectProbe {
  readonly seq: number;
  deadlineMs: number;
}

export interface SuspicionContext extends Pick<IsolationContext, "table" | "timing" | "health"> {
  readonly history: History;
  readonly congestion: Congestion;
  readonly checks: ReachabilityChecks;
  readonly isolation: Isolation;
  /**
   * True if too few of the `asked` watchers have confirmed the suspicion. This peer and the confirming watchers may
   * then be cut off themselves, and the member may be healthy.
   */
  mayBeDeaf(address: string, asked: Iterable<string>, confirming: readonly string[]): boolean;
  /** Returns the latest time at which this peer saw any other member die or be forgotten. */
  lastDeadAtMs(): number;
  /**
   * Opens a second link to the member and probes over it, if the existing link is silent or `isForced` is set. Returns
   * whether it did.
   */
  probeAfresh(address: string, isForced: boolean, now: number): boolean;
  /**
   * Asks `watcher` to probe the member at `address`. Returns the request's sequence number, or undefined if the request
   * could not be sent.
   */
  ask(watcher: string, address: string, qualityCheck: number, now: number): number | undefined;
  /** Ends the suspicion because the member is alive. */
  clear(address: string, reason: string, now: number): void;
  /** Called when a watcher has reached a member that this peer cannot reach. */
  onReachedBy(watcher: string, address: string, now: number): void;
  /** Ends the suspicion by declaring the member failed. */
  declareFailed(address: string, declaration: Declaration, now: number): void;
  /**
   * Ends the suspicion by marking the member as unreachable and not as failed, because this peer is the one that is
   * isolated.
   */
  setOutOfReach(address: string, now: number): void;
}

/**
 * Tracks this peer's suspicion that one member has failed. The suspicion begins when that member misses an ack, or its
 * port is found closed.
 */
export class Suspicion {
  /** When {@link evaluate} is next due. */
  dueAtMs = 0;
  /** The result of this peer's own latest check of the member. */
  ownResult: Confirmation;
  readonly #context: SuspicionContext;
  /** The member's record when the suspicion began. */
  readonly #record: MemberRecord;
  #startedAtMs: number;
  /**
   * The start of the current period in which our own connectivity has been good without interruption. The suspicion
   * timeout counts from this time.
   */
  #connectedSinceMs: number;
  /** The probe result, "silent" or "refused", that each watcher reported when it confirmed the suspicion. */
  readonly #confirmations = new Map<string, Confirmation>();
  readonly #indirectProbes = new Map<string, IndirectProbe>();
  /** The watchers that did not answer our indirect probe in time. */
  readonly #unresponsiveWatchers = new Set<string>();
  #hasAskedAgain = false;
  /**
   * The time at which we start asking the member's other watchers to probe it. We wait until then, because another
   * watcher may start asking first, and we then need not.
   */
  #askAtMs: number;
  /** The time from which we ask all the member's watchers to probe it, and not just the first few. */
  #askAllAtMs: number;
  /** When we next probe the suspected member ourselves. */
  #recheckAtMs: number;
  /** When the first probe over a second link times out. Undefined until that probe is sent. */
  #freshProbeEndsAtMs: number | undefined;
  /** Whether we had recent acks from other peers when we last probed the suspected member. */
  #wasProven = true;
  /**
   * The time at which enough watchers had reported the member's port as closed to confirm a crash. Infinity until then.
   */
  #refusedAtMs = Number.POSITIVE_INFINITY;
  /** When the suspicion times out, given the confirmations so far. */
  #decideAtMs = 0;

  /**
   * Starts suspecting the member with `record`. `ownResult` is the result of our own probe. Other watchers are not
   * asked for indirect probes before `askAtMs`.
   */
  constructor(
    context: SuspicionContext,
    record: MemberRecord,
    ownResult: Confirmation,
    askAtMs: number,
    now: number,
  ) {
    this.#context = context;
    this.#record = record;
    this.ownResult = ownResult;
    this.#startedAtMs = now;
    this.#connectedSinceMs = now;
    this.#askAtMs = askAtMs;
    // For a closed port, ask all watchers at once, so that the crash is confirmed without delay.
    this.#askAllAtMs = askAtMs + (ownResult === "refused" ? 0 : ASK_ALL_MS);
    this.#recheckAtMs = now + context.timing.probeTimeoutMs;
  }

  /**
   * Whether this suspicion applies to the given record of the member. It stops applying when the member raises its
   * incarnation or restarts.
   */
  isOf({ generation, incarnation }: MemberRecord): boolean {
    return generation === this.#record.generation && incarnation === this.#record.incarnation;
  }

  /**
   * Called when another watcher asks us for an indirect probe of the suspected member. That watcher will collect the
   * results and decide whether the member has failed. So we postpone our own requests for indirect probes, unless some
   * are already in flight.
   */
  onIndirectProbe(now: number): void {
    if (this.#indirectProbes.size > 0) return;
    this.#askAtMs = Math.max(this.#askAtMs, now + COORDINATOR_PATIENCE_MS);
  }

  /**
   * Handles a watcher's answer to our request for an indirect probe. Returns false if it matches no pending request of
   * this suspicion.
   */
  onIndirectResult(watcher: string, { seq, result }: IndirectResult, now: number): boolean {
    const { history, isolation, clear } = this.#context;
    const { address } = this.#record;
    const probe = this.#indirectProbes.get(watcher);
    if (probe?.seq !== seq) return false;
    this.#indirectProbes.delete(watcher);
    history.add(address, { type: "indirect-result", watcher, result }, now);
    if (now <= probe.deadlineMs) isolation.onTimely(watcher, now - 1);
    if (result === "reachable") {
      // Another watcher reaches the member and we do not, so the fault may be ours.
      isolation.onOwnFault(now);
      clear(address, `${watcher} reaches it`, now);
      this.#context.onReachedBy(watcher, address, now);
      return true;
    }
    this.#confirmations.set(watcher, result);
    this.evaluate(now);
    return true;
  }

  /**
   * Restarts the suspicion timeout, because frames are arriving again after a period in which we received nothing from
   * anyone.
   */
  onHeardAgain(now: number): void {
    this.#startedAtMs = now;
    this.#connectedSinceMs = now;
  }

  /** Restarts the suspicion and discards the watchers' probe results, which are stale if this machine has slept. */
  onSlept(now: number): void {
    this.onHeardAgain(now);
    this.#confirmations.clear();
    this.#indirectProbes.clear();
    this.#unresponsiveWatchers.clear();
    this.#refusedAtMs = Number.POSITIVE_INFINITY;
    this.#recheckAtMs = now;
    this.#askAtMs = now + this.#context.timing.probeTimeoutMs;
    this.#askAllAtMs = this.#askAtMs;
    this.dueAtMs = now;
  }

  /** Postpones all deadlines of this suspicion by `durationMs`, the time for which this process was paused. */
  delayBy(durationMs: number): void {
    this.#startedAtMs += durationMs;
    this.#connectedSinceMs += durationMs;
    this.#recheckAtMs += durationMs;
    this.#refusedAtMs += durationMs;
    this.#askAtMs += durationMs;
    if (this.#freshProbeEndsAtMs !== undefined) this.#freshProbeEndsAtMs += durationMs;
    this.#askAllAtMs += durationMs;
    this.dueAtMs = Math.min(this.dueAtMs, this.#recheckAtMs);
    for (const probe of this.#indirectProbes.values()) probe.deadlineMs += durationMs;
  }

  /**
   * Advances the suspicion: rechecks the member, sends indirect probes to the watchers, and declares the failure, each
   * if it is due.
   */
  evaluate(now: number): void {
    this.#recheckMember(now);
    this.#expireIndirectProbes(now);
    const watchers = this.#context.table.otherWatchersOf(this.#record.address);
    if (now >= this.#askAtMs) this.#ask(watchers, now);
    this.#decide(watchers, now);
    this.dueAtMs = this.#nextAtMs(now);
  }

  #recheckMember(now: number): void {
    const { isolation, timing, checks } = this.#context;
    const isProven = isolation.isProven(now);
    const isBack = isProven && !this.#wasProven;
    if (now < this.#recheckAtMs && !isBack) return;
    // Our connectivity has just returned. Restart the timeout, so that the member is probed again before it is declared
    // failed.
    if (isBack) this.#connectedSinceMs = now;
    this.#wasProven = isProven;
    this.#recheckAtMs = now + (isProven ? 1 : UNPROVEN_PAUSE) * timing.probeTimeoutMs;
    // If the member's port was closed and this peer is overloaded, only check with a plain connection whether the port
    // is still closed. Opening a full link would also detect that the member has restarted, but is too expensive to
    // repeat under overload.
    if (this.ownResult === "refused" && this.#context.health.score > 1)
      return checks.recheckPort(this.#record.address, now);
    checks.begin(this.#record.address, undefined, now);
    // Also probe over a new link, because the silence may be caused by the old link and not by the member. We do this
    // only when we suspect the member ourselves. An indirect probe on behalf of another watcher does not wait for a new
    // link.
    this.#probeAfresh(false, now);
  }

  #probeAfresh(isForced: boolean, now: number): void {
    const { probeAfresh, timing } = this.#context;
    if (probeAfresh(this.#record.address, isForced, now))
      this.#freshProbeEndsAtMs ??= now + timing.probeTimeoutMs;
  }

  /**
   * Postpones the decision until a probe over a second link has timed out, and returns whether it did. The existing
   * link may have worked in one direction until now, so that it did not count as silent.
   */
  #waitsForFreshProbe(now: number): boolean {
    if (this.#freshProbeEndsAtMs === undefined) this.#probeAfresh(true, now);
    this.#decideAtMs = this.#freshProbeEndsAtMs ?? now;
    return now < this.#decideAtMs;
  }

  /**
   * Expires the indirect probes that were not answered in time, and starts a reachability check of each unresponsive
   * watcher.
   */
  #expireIndirectProbes(now: number): void {
    const { table, checks } = this.#context;
    for (const [watcher, { deadlineMs }] of this.#indirectProbes) {
      if (now < deadlineMs) continue;
      this.#indirectProbes.delete(watcher);
      this.#unresponsiveWatchers.add(watcher);
      if (table.get(watcher)?.isSuspected !== true) checks.begin(watcher, undefined, now);
    }
  }

  /**
   * Asks the suspected member's other watchers to probe it. Only a few watchers are asked at first, because usually one
   * of them reaches the member. From `#askAllAtMs` on, all watchers are asked.
   */
  #ask(watchers: ReadonlySet<string>, now: number): void {
    const { history, timing, health, ask } = this.#context;
    const { address } = this.#record;
    const asked = [this.#indirectProbes, this.#confirmations, this.#unresponsiveWatchers];
    let room = now < this.#askAllAtMs ? FIRST_ASKED - this.#indirectProbes.size : watchers.size;
    for (const watcher of watchers) {
      if (room <= 0) return;
      if (asked.some((those) => those.has(watcher))) continue;
      room -= 1;
      const seq = ask(watcher, address, 0, now);
      if (seq === undefined) continue;
      // Allow 2.5 probe timeouts for the answer, because the watcher must first complete its own probe of the member.
      const deadlineMs = now + 2.5 * timing.probeTimeoutMs * health.factor;
      this.#indirectProbes.set(watcher, { seq, deadlineMs });
      history.add(address, { type: "asked", watcher }, now);
    }
  }

  #decide(watchers: ReadonlySet<string>, now: number): void {
    const { isolation, declareFailed } = this.#context;
    const { address } = this.#record;
    const needed = confirmationsNeeded(watchers.size);
    const isRefused = this.ownResult === "refused";
    const refusals = [...this.#confirmations.values()].filter((one) => one === "refused").length;
    const isClosed = isRefused && refusals >= needed && watchers.size > 0;
    if (isClosed && !this.#context.table.isDeclaredFailed && this.#isAckedByNone(watchers, now)) {
      const reason = "its port is closed";
      return declareFailed(address, { cause: "port-closed", reason, isAgreed: true }, now);
    }
    const isConfirmed = this.#confirmations.size >= needed;
    // Restart the suspicion timeout if other peers are not acknowledging our probes, so that a peer that was isolated
    // cannot declare failures right away. While too few watchers have confirmed the suspicion, also restart it at each
    // sign that this peer itself is slow or badly connected.
    const isSound = isolation.isProvenSince(this.#startedAtMs, isRefused, now);
    if (!isSound) this.#connectedSinceMs = now;
    else if (!isConfirmed)
      this.#connectedSinceMs = Math.max(this.#connectedSinceMs, isolation.faultAtMs);
    const waitMs = this.#waitMs(watchers.size, now);
    this.#decideAtMs = this.#connectedSinceMs + waitMs;
    if (!isSound) {
      if (now - this.#startedAtMs >= waitMs) this.#doubtOurselves(watchers, now);
      return;
    }
    if (now < this.#decideAtMs || this.#context.table.isDeclaredFailed) return;
    if (!isRefused && this.#waitsForFreshProbe(now)) return;
    if (!isConfirmed) {
      // The timeout has passed without enough confirmations, perhaps because we were waiting for another watcher to
      // coordinate the indirect probes. A failure must never be declared without requesting indirect probes, so ask all
      // watchers now, and wait for their answers.
      this.#askAtMs = Math.min(this.#askAtMs, now);
      this.#askAllAtMs = Math.min(this.#askAllAtMs, now);
      this.#giveSecondChance();
      this.#ask(watchers, now);
      if (this.#indirectProbes.size > 0) return;
    }
    const isAgreed = (watchers.size === 0 || isConfirmed) && !this.#mayBeDeaf(watchers);
    const cause = isRefused ? "port-closed" : "silent";
    declareFailed(address, { cause, reason: this.#reason(watchers.size), isAgreed }, now);
  }

  /**
   * Whether this peer and the confirming watchers may be cut off themselves, while the suspected member is healthy.
   * That is ruled out if the member's port is closed, because an isolated peer would not receive the connection
   * refusal.
   */
  #mayBeDeaf(watchers: ReadonlySet<string>): boolean {
    if (this.ownResult === "refused") return false;
    const asked = [...watchers, ...this.#unresponsiveWatchers];
    return this.#context.mayBeDeaf(this.#record.address, asked, [...this.#confirmations.keys()]);
  }

  /**
   * Allows a single retry of the indirect probe request to each watcher that did not answer, if we now have a link to
   * that watcher. The first request may have been lost when an earlier link closed.
   */
  #giveSecondChance(): void {
    if (this.#hasAskedAgain) return;
    this.#hasAskedAgain = true;
    for (const watcher of this.#context.isolation.answering())
      this.#unresponsiveWatchers.delete(watcher);
  }

  /**
   * Called after most watchers have found the member's port closed. Returns true if no other watcher's answer is
   * pending, or if `ACK_PATIENCE_MS` has passed. The wait is needed because a firewall may refuse only some watchers,
   * while another still reaches the member.
   */
  #isAckedByNone(watchers: ReadonlySet<string>, now: number): boolean {
    this.#refusedAtMs = Math.min(this.#refusedAtMs, now);
    if (now >= this.#refusedAtMs + ACK_PATIENCE_MS) return true;
    return watchers.isDisjointFrom(this.#indirectProbes);
  }

  /**
   * Handles a suspicion that times out while no peer is answering us, which suggests that we are the one that is cut
   * off. Probes other members to test our own connectivity. Marks the suspected member as unreachable only after a far
   * longer silence.
   */
  #doubtOurselves(watchers: ReadonlySet<string>, now: number): void {
    const { isolation, setOutOfReach } = this.#context;
    const isAskedOut = watchers.isSubsetOf(this.#unresponsiveWatchers);
    if (isAskedOut && isolation.isCutOff(now - this.#startedAtMs, now)) {
      setOutOfReach(this.#record.address, now);
    } else isolation.probeOthers(now);
  }

  /** Returns the suspicion timeout, adjusted for confirmations, local health and congestion. */
  #waitMs(watchers: number, now: number): number {
    const { timing, health, congestion, lastDeadAtMs } = this.#context;
    let waitMs = suspicionMs(this.#confirmations.size, confirmationsNeeded(watchers), timing);
    if (this.ownResult === "refused" && watchers === 0) {
      // The member's port is closed and we are its only watcher, so use a short timeout. But wait a full ping period if
      // a second member has just died. If the second member left gracefully, its last messages may still tell us that
      // the suspected member also left, and did not crash.
      const isAfterOther = now - lastDeadAtMs() < JUST_DEAD_PERIODS * timing.pingPeriodMs;
      waitMs = isAfterOther ? timing.pingPeriodMs : REFUSED_ALONE_MS;
    }
    // During congestion, wait at least the extended probe timeout. Congestion makes a slow member look silent to all
    // its watchers, so their confirmations prove little.
    const patienceMs =
      this.ownResult === "silent" ? congestion.extraWaitMsFor(this.#record.address) : 0;
    return Math.max(waitMs * health.factor, patienceMs);
  }

  /** Returns the human-readable reason for declaring the member failed. */
  #reason(watchers: number): string {
    const own = this.ownResult === "refused" ? "its port is closed" : "it does not answer us";
    if (watchers === 0) return own;
    return `${own}, and ${this.#confirmations.size} of ${watchers} watchers agree`;
  }

  #nextAtMs(now: number): number {
    const deadlinesMs = Array.from(this.#indirectProbes.values(), ({ deadlineMs }) => deadlineMs);
    const ackedByMs = this.#refusedAtMs + ACK_PATIENCE_MS;
    // Ignore deadlines that have passed. They need no timer, because every later call of `evaluate` checks them.
    const stepsMs = [this.#askAtMs, this.#askAllAtMs, this.#decideAtMs, ackedByMs];
    return Math.min(this.#recheckAtMs, ...deadlinesMs, ...stepsMs.filter((atMs) => atMs > now));
  }
}
