// Detects failures through suspicion. When a member does not answer, its other watchers are asked to probe it. It is
// declared failed if at least half of them confirm the silence, or if no watcher reaches it for a long time. This
// combines SWIM's indirect probe and suspicion with Lifeguard's decaying suspicion timeout and local health.

import { parseAddress } from "../../../base/core/members/address.js";
import { hashText } from "../../../base/core/members/fingerprint.js";
import { randomIndex } from "../../../base/core/random.js";
import {
  COORDINATOR_PATIENCE_MS,
  COORDINATOR_STEP_MS,
  RELAPSE_MS,
  SECOND_PORT_PROBE_MS,
} from "../../../base/core/timing/native-timing.js";
import type { ProbeAnswered } from "../links/facts.js";
import type { IndirectProbe, IndirectResult } from "../links/frames.js";
import type { LinkControl } from "../links/link-control.js";
import type { LinkState } from "../links/link-table.js";
import type { FactHandlers, FrameHandlers, Module, ModuleContext } from "../links/module.js";
import type { Newcomers } from "../overlay/newcomers.js";
import type { RumorSender } from "../overlay/rumor-sender.js";
import type { ProbeResult } from "../table/history.js";
import { deadRecord } from "../table/member-record.js";
import { FULL_MESH_MEMBERS } from "../table/rings.js";
import { Isolation } from "./isolation.js";
import type { LocalHealth } from "./local-health.js";
import type { Prober } from "./prober.js";
import { QualityChecks } from "./quality-checks.js";
import { type Asker, ReachabilityChecks } from "./reachability-checks.js";
import { remember } from "./recent-times.js";
import {
  type Confirmation,
  type Declaration,
  Suspicion,
  type SuspicionContext,
} from "./suspicion.js";

/**
 * The limit on concurrent suspicions for a peer that may itself be at fault, because it has received no acks recently
 * or has been declared failed.
 */
const FEW_SUSPECTS = 8;
/**
 * The maximum number of members that a peer suspects at a time. A member whose port is closed is suspected even beyond
 * this limit.
 */
const MANY_SUSPECTS = 64;
/**
 * The usual duration of the two dials that confirm that a member's port is closed. A longer check suggests overload.
 */
const USUAL_CHECK_MS = 2 * SECOND_PORT_PROBE_MS;
/**
 * The failure reason for a member that answers only intermittently, as found by a series of probes (a quality check).
 */
export const QUALITY_CHECK_REASON = "answers too rarely";

export interface DetectorContext
  extends ModuleContext<"table" | "wallClock" | "history" | "memberEvents" | "warnings" | "links"> {
  readonly control: LinkControl;
  readonly newcomers: Newcomers;
  readonly rumorSender: RumorSender;
  readonly health: LocalHealth;
  readonly prober: Prober;
}

/** Detects failures of other members. */
export class Detector implements Module {
  readonly #context: DetectorContext;
  readonly #isolation: Isolation;
  readonly #suspicionContext: SuspicionContext;
  readonly #suspicions = new Map<string, Suspicion>();
  /** The last time that any member died or was forgotten. */
  #deadAtMs = Number.NEGATIVE_INFINITY;
  readonly #checks: ReachabilityChecks;
  readonly #qualityChecks: QualityChecks;
  /**
   * For each member, when another watcher last asked us to probe that member. The asking watcher is already
   * coordinating indirect probes, so we delay requesting indirect probes ourselves.
   */
  readonly #askedAtMs = new Map<string, number>();
  /** When a suspicion of each member was last cleared. */
  readonly #clearedAtMs = new Map<string, number>();

  readonly frames: FrameHandlers = {
    "indirect-probe": (link, ask, now) => this.#onIndirectProbe(link, ask, now),
    "indirect-result": (link, answer, now) => this.#onIndirectResult(link, answer, now),
  };

  readonly facts: FactHandlers = {
    period: (_, now) => {
      this.#isolation.onPeriod();
      this.#probeOwnConnectivity(now);
    },
    // If this is the first frame after a period in which we received nothing from anyone, restart the running
    // suspicions, because the fault may have been ours.
    heard: ({ link }, now) => {
      if (!this.#isolation.onHeard(link.address, now)) return;
      for (const suspicion of this.#suspicions.values()) suspicion.onHeardAgain(now);
      this.#probeOwnConnectivity(now);
    },
    linked: ({ hello, isFirst }) => {
      if (isFirst) this.#context.table.onReached(hello.address);
    },
    "probe-answered": (answered, now) => this.#onProbeAnswered(answered, now),
    "probe-missed": ({ address }, now) => this.#onMissed(address, now),
    "probe-lost": ({ address, isBroken, isLinked }, now) => {
      if (isBroken) this.#qualityChecks.onResult(address, false, now);
      if (isLinked) this.#checks.onLost(address, now);
    },
    "peer-lost": ({ address, reason, cause }, now) => {
      if (this.#context.table.live(address) === undefined && !this.#checks.has(address)) return;
      this.#context.history.add(address, { type: "link-broken", reason }, now);
      if (cause === "replaced") this.#checks.onReplaced(address, now);
      else this.#checks.onLinkBroken(address, now);
    },
    "port-probe-ended": ({ address, outcome }, now) => {
      if (outcome !== "silent") this.#isolation.onPortAnswered(now);
      this.#checks.onPortProbe(address, outcome, now);
    },
    "member-changed": ({ change }, now) =>
      this.#onRecordChanged(change.address, change.isListed, now),
    // Extend all deadlines by the stall, because silence while this process was paused is no evidence against other
    // members.
    stalled: ({ durationMs }) => {
      for (const suspicion of this.#suspicions.values()) suspicion.delayBy(durationMs);
      this.#checks.delayBy(durationMs);
      this.#qualityChecks.delayBy(durationMs);
    },
    // After a forward jump of the wall clock, this machine may have slept for longer than the monotonic clock shows.
    // The probe results that the running suspicions have collected are then stale.
    "clock-stepped": ({ byMs }, now) => {
      if (byMs > 0) for (const suspicion of this.#suspicions.values()) suspicion.onSlept(now);
    },
  };

  constructor(context: DetectorContext) {
    const { table, timing, health, history, links, random } = context;
    const probe = (address: string, now: number) => this.#probe(address, now);
    this.#context = context;
    this.#isolation = new Isolation({ table, health, timing, random, links, probe });
    this.#checks = new ReachabilityChecks(
      {
        probe,
        probePort: (address) =>
          context.outbox.emit({ type: "port-probe", address, timeoutMs: timing.probeTimeoutMs }),
        patienceMs: (address) => context.control.congestion.extraWaitMsFor(address),
        onResult: (...found) => this.#onResult(...found),
      },
      timing.probeTimeoutMs,
    );
    this.#qualityChecks = new QualityChecks({
      table,
      probe,
      answer: (...answer) => this.#answer(...answer),
      mayVeto: (watcher, address) => this.#mayVeto(watcher, address),
      mayBeDeaf: (...votes) => this.#mayBeIsolatedGroup(...votes),
      ask: (...asked) => this.#ask(...asked),
      declareFailed: (address, now) => {
        if (table.isDeclaredFailed) return;
        const reason = QUALITY_CHECK_REASON;
        this.#declareFailed(address, { cause: "rarely-answers", reason, isAgreed: true }, now);
      },
    });
    this.#suspicionContext = {
      table,
      timing,
      health,
      history,
      probeAfresh: (address, isForced, now) => {
        const link = context.control.openSecondLink(address, now, isForced);
        if (link !== undefined) context.prober.probeOver(link, address, false, now);
        return link !== undefined;
      },
      congestion: context.control.congestion,
      checks: this.#checks,
      isolation: this.#isolation,
      mayBeDeaf: (...votes) => this.#mayBeIsolatedGroup(...votes),
      lastDeadAtMs: () => this.#deadAtMs,
      ask: (...asked) => this.#ask(...asked),
      clear: (...cleared) => this.#clear(...cleared),
      onReachedBy: (watcher, address, now) => {
        const message = `${table.own.address} cannot reach ${address}, though ${watcher} can: check the routes and firewalls between the two, and that neither has reached its limit of open files (EMFILE, ulimit -n)`;
        if (!table.isOneOff(address))
          context.warnings.raise("member-unreachable", address, message, now, "may-settle");
        // Close our unresponsive link to the suspected member. Messages to it are relayed through other members only
        // when there is no direct link.
        context.control.closeHung(address);
      },
      declareFailed: (...declared) => this.#declareFailed(...declared),
      setOutOfReach: (address, now) => this.#setOutOfReach(address, now),
    };
  }

  /**
   * Whether this peer suspects a member and receives no frames at all. The other members may then declare this peer
   * failed.
   */
  get isUnanswered(): boolean {
    return this.#suspicions.size > 0 && this.#isolation.isDeaf;
  }

  get suspected(): number {
    return this.#suspicions.size;
  }

  /**
   * True if the member is not suspected, and no recent series of probes (a quality check) has found its connection
   * unreliable.
   */
  isTrusted(address: string): boolean {
    return !this.#suspicions.has(address) && !this.#qualityChecks.wasFoundLate(address);
  }

  // Handlers for probe results, frames and timers.

  #onProbeAnswered({ address, sentAtMs, isTimely }: ProbeAnswered, now: number): void {
    if (isTimely) {
      this.#isolation.onTimely(address, sentAtMs);
      this.#context.health.onTimely();
      this.#context.warnings.clear("member-unreachable", address);
      this.#qualityChecks.onResult(address, true, now);
    } else {
      // The ack arrived late. A dead member would not have answered at all, so the fault lies with this peer or its
      // network.
      this.#isolation.onOwnFault(now);
    }
    this.#onAnswered(address, now);
  }

  /** Handles a probe that the member did not answer in time. */
  #onMissed(address: string, now: number): void {
    const { table, history, links, timing } = this.#context;
    // Record the miss only for a live member. For a dead member it is expected, and would push the cause of death out
    // of the bounded history.
    if (table.live(address) !== undefined) history.add(address, { type: "probe-missed" }, now);
    // If a series of probes is measuring this member's connection quality, count the missed probe as answered if the
    // member has recently sent us bulk data. The ack may be queued behind that data, in which case the link is
    // saturated but not lossy.
    const isLineFull = links
      .allTo(address)
      .some(({ bulkAtMs }) => now - bulkAtMs < timing.linkTimeoutMs);
    this.#qualityChecks.onResult(address, isLineFull, now);
    if (this.#checks.has(address)) this.#checks.onMissed(address, now);
    else this.#onResult(address, "silent", [], 0, now);
  }

  /** Handles another watcher's request to probe a member. */
  #onIndirectProbe(link: LinkState, ask: IndirectProbe, now: number): void {
    const { table, counters } = this.#context;
    // Drop the request if we are reading a backlog of frames after a long stall: the request is stale, and its sender
    // has stopped waiting.
    if (this.#context.control.congestion.isCatchingUp(now)) return;
    counters.indirectProbesServed += 1;
    const { address, seq, qualityCheck } = ask;
    const asker: Asker = { linkId: link.id, seq };
    if (address === table.own.address) return this.#answer(asker, "reachable", 0);
    const entry = table.get(address);
    if (entry === undefined) {
      const left = this.#context.newcomers.leftLately(address);
      if (left !== undefined) this.#context.control.sendRecord(link, left);
      return this.#answer(asker, "silent", 0);
    }
    if (entry.record.generation > ask.generation) return this.#answer(asker, "reachable", 0);
    // If the member has left, send its leave record to the requesting watcher. That watcher has only seen the member's
    // links close, and does not know about the leave.
    if (entry.record.status === "left")
      this.#context.control.sendRecord(link, entry.record, entry.isDoubted);
    const suspicion = this.#suspicions.get(address);
    // Defer to the member that requested the probe only if that member may declare failures.
    if (table.isWitness(link.address)) {
      remember(this.#askedAtMs, address, COORDINATOR_PATIENCE_MS, now);
      suspicion?.onIndirectProbe(now);
    }
    if (qualityCheck > 0) this.#qualityChecks.serve(address, asker, now);
    else if (suspicion?.ownResult === "refused") this.#answer(asker, "refused", 0);
    else this.#checks.begin(address, asker, now);
  }

  /** Handles a watcher's answer to our indirect probe. */
  #onIndirectResult(link: LinkState, answer: IndirectResult, now: number): void {
    const watcher = link.address;
    if (watcher === undefined) return;
    if (this.#qualityChecks.onIndirectResult(watcher, answer, now)) return;
    for (const suspicion of this.#suspicions.values()) {
      if (suspicion.onIndirectResult(watcher, answer, now)) return;
    }
  }

  /**
   * Handles a change of a member's record, and ends any suspicion that was based on the previous record. If the member
   * has died, this also cancels any check of its connection quality.
   */
  #onRecordChanged(address: string, isListed: boolean, now: number): void {
    if (isListed) this.#qualityChecks.onListed(address, now);
    else {
      this.#deadAtMs = now;
      this.#context.warnings.clear("member-unreachable", address);
      this.#qualityChecks.onDead(address, now);
    }
    const { table } = this.#context;
    const suspicion = this.#suspicions.get(address);
    const record = table.live(address)?.record;
    if (suspicion === undefined || (record !== undefined && suspicion.isOf(record))) return;
    if (isListed) this.#noteCleared(address, "it refuted the suspicion, or restarted", now);
    this.#endSuspicion(address);
  }

  onTimeout(now: number): void {
    this.#checks.onTimeout(now);
    this.#qualityChecks.onTimeout(now);
    for (const suspicion of this.#suspicions.values()) {
      if (now >= suspicion.dueAtMs) suspicion.evaluate(now);
    }
  }

  /**
   * While any member is suspected, probes a random unsuspected member to verify our own connectivity. The suspicion
   * timeout of a silent member advances only while other members answer us.
   */
  #probeOwnConnectivity(now: number): void {
    if (this.#suspicions.size === 0) return;
    const { random } = this.#context;
    const answering = this.#isolation.answering();
    const address = answering[randomIndex(answering.length, random)];
    if (address !== undefined) this.#probe(address, now);
  }

  nextAtMs(): number {
    let nextAtMs = Math.min(this.#checks.nextAtMs(), this.#qualityChecks.nextAtMs());
    for (const { dueAtMs } of this.#suspicions.values()) nextAtMs = Math.min(nextAtMs, dueAtMs);
    return nextAtMs;
  }

  /** Probes a member immediately, resetting any backoff from a failed dial. */
  #probe(address: string, now: number): boolean {
    this.#context.control.backoff.reset(address);
    return this.#context.prober.probe(address, now);
  }

  // Starting, clearing and concluding suspicions.

  #onResult(
    address: string,
    result: ProbeResult,
    askers: readonly Asker[],
    tookMs: number,
    now: number,
  ): void {
    for (const asker of askers) this.#answer(asker, result, 0);
    if (result === "reachable") return this.#onAnswered(address, now);
    const suspicion = this.#suspicions.get(address);
    if (suspicion === undefined) return this.#suspect(address, result, tookMs, now);
    // Ignore the result if the suspicion concerns an earlier process of the member. The event that ends that suspicion
    // may still be queued.
    const record = this.#context.table.live(address)?.record;
    if (record === undefined || !suspicion.isOf(record)) return;
    suspicion.ownResult = result;
    suspicion.evaluate(now);
  }

  #suspect(address: string, result: Confirmation, checkMs: number, now: number): void {
    const { table, history, counters, memberEvents } = this.#context;
    const record = table.live(address)?.record;
    if (record === undefined || address === table.own.address) return;
    // A peer that has no recent acks, or was itself declared failed, is more likely at fault than the others. It
    // therefore suspects only a few members at a time.
    const isInDoubt = table.isDeclaredFailed || !this.#isolation.isProven(now);
    if (this.#suspicions.size >= FEW_SUSPECTS && isInDoubt) return;
    // Beyond this many suspicions, further ones would only add traffic without getting members declared failed. A
    // member whose port is closed is exempt, because its suspicion is resolved quickly.
    if (this.#suspicions.size >= MANY_SUSPECTS && result !== "refused") return;
    counters.suspicions += 1;
    const reason = result === "refused" ? "its port is closed" : "it does not answer";
    history.add(address, { type: "suspected", reason }, now);
    memberEvents.onSuspected(record, reason);
    table.setSuspected(address, true);
    const askAtMs = now + this.#askDelayMs(address, result, checkMs, now);
    const suspicion = new Suspicion(this.#suspicionContext, record, result, askAtMs, now);
    this.#suspicions.set(address, suspicion);
    if (this.#suspicions.size === 1 && result === "silent") this.#probeOwnConnectivity(now);
    suspicion.evaluate(now);
  }

  /**
   * Returns how long this peer waits before it asks other watchers for indirect probes of a suspected member. Only one
   * watcher needs to coordinate the indirect probes, so this peer waits if another watcher is doing so, or is due to go
   * first.
   */
  #askDelayMs(address: string, result: Confirmation, checkMs: number, now: number): number {
    const askedAtMs = this.#askedAtMs.get(address) ?? Number.NEGATIVE_INFINITY;
    if (now - askedAtMs < COORDINATOR_PATIENCE_MS) return COORDINATOR_PATIENCE_MS;
    if (result !== "refused") return 0;
    // All watchers see a crashed member's link break at the same time. Stagger their requests for indirect probes, in
    // an order given by a hash of their addresses.
    const { table } = this.#context;
    const hashOf = (watcher: string) => hashText(`${address} ${watcher}`, 0);
    const own = hashOf(table.own.address);
    const before = [...table.otherWatchersOf(address)].filter((watcher) => hashOf(watcher) < own);
    // The watchers take turns to request indirect probes. Lengthen the delay between them if our own check of the
    // member's port was slow, because the first watcher is then probably slow too. If the delay were too short, every
    // watcher would dial all the other watchers.
    const stepMs = Math.min(2 * (checkMs - USUAL_CHECK_MS), COORDINATOR_PATIENCE_MS);
    return before.length * Math.max(COORDINATOR_STEP_MS, stepMs);
  }

  #onAnswered(address: string, now: number): void {
    this.#checks.onAnswered(address, now);
    if (this.#suspicions.has(address)) this.#clear(address, "it answered", now);
  }

  #noteCleared(address: string, reason: string, now: number): void {
    const { table, counters, history, memberEvents } = this.#context;
    counters.suspicionsCleared += 1;
    history.add(address, { type: "cleared", reason }, now);
    const record = table.get(address)?.record;
    if (record !== undefined) memberEvents.onCleared(record, reason);
  }

  #clear(address: string, reason: string, now: number): void {
    this.#noteCleared(address, reason, now);
    this.#endSuspicion(address);
    const clearedAtMs = this.#clearedAtMs.get(address) ?? Number.NEGATIVE_INFINITY;
    remember(this.#clearedAtMs, address, RELAPSE_MS, now);
    if (now - clearedAtMs < RELAPSE_MS) this.#qualityChecks.beginOwn(address, now);
  }

  /**
   * Whether this peer and the watchers that confirm a suspicion may be a small group that is cut off from the rest of
   * the cluster. The members of such a group confirm each other's suspicions, and choose one another as watchers in
   * place of the members that they suspect.
   *
   * Returns false if the confirmations are more than twice the number of other members that do not answer us. Also
   * returns false in a full mesh, where every member that receives the failure declaration watches the accused member
   * directly.
   */
  #mayBeIsolatedGroup(
    address: string,
    asked: Iterable<string>,
    confirming: readonly string[],
  ): boolean {
    if (this.#context.table.liveCount <= FULL_MESH_MEMBERS) return false;
    const unheard = new Set([...asked, ...this.#suspicions.keys()]);
    for (const each of [address, ...confirming]) unheard.delete(each);
    return confirming.length <= 2 * unheard.size;
  }

  /**
   * Whether `watcher` may prevent the member at `address` from being declared failed for an unreliable connection. A
   * watcher casts this veto by reporting that the member answered all its probes in time.
   *
   * A watcher that sits behind the same faulty connection as the member must not veto. So the watcher must be on a
   * different host than the member, unless this peer is on that host too. The watcher must also pass `isTrusted`, which
   * excludes other containers on the member's machine. Those have different host addresses, but they answer our own
   * probes late.
   */
  #mayVeto(watcher: string, address: string): boolean {
    const isBeside = (other: string): boolean =>
      parseAddress(other)?.host === parseAddress(address)?.host;
    return (
      this.isTrusted(watcher) && (!isBeside(watcher) || isBeside(this.#context.table.own.address))
    );
  }

  /**
   * Declares a member failed. If `isAgreed` is false, meaning that too few watchers have confirmed the failure, this
   * peer only spreads a failure report, which gives the member time to refute it. A peer that is not a witness only
   * unlists the member for itself.
   */
  #declareFailed(address: string, { cause, reason, isAgreed }: Declaration, now: number): void {
    const { table, wallClock, rumorSender, history, counters, outbox } = this.#context;
    if (!table.isOneOff(address)) counters.failuresDeclared += 1;
    history.add(address, { type: "declared-failed", reason }, now);
    this.#endSuspicion(address);
    const entry = table.live(address);
    if (entry === undefined) return;
    if (!table.isWitness(table.own.address)) return table.setUnreachable(address, true, reason);
    const expiresAt = wallClock.expiry(now, entry.isUnproven);
    const record = deadRecord(entry.record, "failed", expiresAt, { cause, by: table.own.address });
    if (!isAgreed) return outbox.report({ type: "report-failure", record, reason });
    rumorSender.announce(record, now, reason);
    table.forgetExcess();
  }

  /**
   * Marks a suspected member as unreachable, and not as failed, because this peer is isolated. If no frame has arrived
   * for a long time, all live witnesses are marked at once. An isolated peer suspects only a few members at a time, so
   * marking only the suspected members would take a minute for each batch.
   */
  #setOutOfReach(suspect: string, now: number): void {
    const { table, history } = this.#context;
    const addresses = new Set([suspect]);
    if (this.#isolation.hearsNobody(now)) {
      for (const { address, record, isUnreachable } of table.entries())
        if (record.status === "live" && !isUnreachable && table.isWitness(address))
          addresses.add(address);
      addresses.delete(table.own.address);
    }
    for (const address of addresses) {
      history.add(address, { type: "out-of-reach" }, now);
      this.#endSuspicion(address);
      table.setUnreachable(address, true, "we hear from nobody");
    }
  }

  #endSuspicion(address: string): void {
    this.#suspicions.delete(address);
    this.#context.table.setSuspected(address, false);
  }

  // Sending and answering indirect probes.

  /**
   * Asks `watcher` to probe the member at `address`. Returns the request's sequence number, or undefined if the request
   * was not sent because the watcher is slow or no link to it is available.
   */
  #ask(watcher: string, address: string, qualityCheck: number, now: number): number | undefined {
    const { table, prober, control, timing } = this.#context;
    const isPortClosed = this.#suspicions.get(address)?.ownResult === "refused";
    // Skip a watcher that is answering slowly. Its answer would come too late, and the request would add to its load.
    if (!isPortClosed && control.congestion.isSlow(watcher)) return undefined;
    const link = isPortClosed ? control.urgentLinkTo(watcher, now) : control.linkTo(watcher, now);
    if (link === undefined) return undefined;
    const seq = prober.pending.nextSeq();
    const generation = table.get(address)?.record.generation ?? 0;
    link.usedAtMs = now;
    const question = { type: "indirect-probe", seq, address, generation, qualityCheck } as const;
    control.ask(link, question, timing.linkTimeoutMs, now);
    return seq;
  }

  #answer({ linkId, seq }: Asker, result: ProbeResult, late: number): void {
    const link = this.#context.links.get(linkId);
    if (link !== undefined)
      this.#context.control.send(link, { type: "indirect-result", seq, result, late });
  }
}
