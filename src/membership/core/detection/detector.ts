// Failure detection by suspicion. When a member does not answer, all its watchers probe it at once. It is
// declared failed only if most of them confirm, or if nobody contradicts for a long time. This combines SWIM's
// indirect probe and suspicion, with Lifeguard's decay and local health.

import { parseAddress } from "../../../base/core/address.js";
import { hashText } from "../../../base/core/fingerprint.js";
import {
  COORDINATOR_PATIENCE_MS,
  COORDINATOR_STEP_MS,
  RELAPSE_MS,
  SECOND_PORT_PROBE_MS,
} from "../../../base/core/native-timing.js";
import { randomIndex } from "../../../base/core/random.js";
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

/** Maximum number of concurrent suspects for a peer without recent acks. */
const FEW_SUSPECTS = 8;
/** Maximum number of concurrent suspects that are merely silent. */
const MANY_SUSPECTS = 64;
/** A healthy peer finds a port closed within this time. */
const USUAL_CHECK_MS = 2 * SECOND_PORT_PROBE_MS;
/** The failure reason of a member that answers only now and then. */
export const QUALITY_CHECK_REASON = "answers too rarely";

/** The dependencies of {@link Detector}. */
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
  /** When a member last died or was forgotten. */
  #deadAtMs = Number.NEGATIVE_INFINITY;
  readonly #checks: ReachabilityChecks;
  readonly #qualityChecks: QualityChecks;
  /** When another watcher last asked us about a member. That watcher coordinates the suspicion. */
  readonly #askedAtMs = new Map<string, number>();
  /** When a suspicion of each member was last cleared. */
  readonly #clearedAtMs = new Map<string, number>();

  readonly frames: FrameHandlers = {
    "indirect-probe": (link, ask, now) => this.#onIndirectProbe(link, ask, now),
    "indirect-result": (link, answer, now) => this.#onIndirectResult(link, answer, now),
  };

  readonly facts: FactHandlers = {
    period: (_, now) => this.#proveOwnNetwork(now),
    // If all peers had been silent, the running suspicions restart.
    heard: (_, now) => {
      if (!this.#isolation.onHeard(now)) return;
      for (const suspicion of this.#suspicions.values()) suspicion.onHeardAgain(now);
      this.#proveOwnNetwork(now);
    },
    linked: ({ hello, isFirst }) => {
      if (isFirst) this.#context.table.setUnreachable(hello.address, false);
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
    // Silence during our own stall says nothing about the others.
    stalled: ({ durationMs }) => {
      for (const suspicion of this.#suspicions.values()) suspicion.delayBy(durationMs);
      this.#checks.delayBy(durationMs);
      this.#qualityChecks.delayBy(durationMs);
    },
    // We may have slept for longer than our clock shows, so all earlier results are out of date.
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
        patienceMs: (address) => context.control.congestion.patienceWith(address),
        onResult: (...found) => this.#onResult(...found),
      },
      timing.probeTimeoutMs,
    );
    this.#qualityChecks = new QualityChecks({
      table,
      probe,
      answer: (...answer) => this.#answer(...answer),
      mayVeto: (watcher, address) => this.#mayVeto(watcher, address),
      mayBeDeaf: (...votes) => this.#mayBeDeaf(...votes),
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
      probeAfresh: (address, now) => {
        const link = context.control.openBeside(address, now);
        if (link !== undefined) context.prober.probeOver(link, address, false, now);
      },
      congestion: context.control.congestion,
      checks: this.#checks,
      isolation: this.#isolation,
      mayBeDeaf: (...votes) => this.#mayBeDeaf(...votes),
      lastDeadAtMs: () => this.#deadAtMs,
      ask: (...asked) => this.#ask(...asked),
      clear: (...cleared) => this.#clear(...cleared),
      onReachedBy: (watcher, address, now) => {
        const message = `${table.own.address} cannot reach ${address}, though ${watcher} can: check the routes and firewalls between the two`;
        context.warnings.raise("member-unreachable", address, message, now, "may-settle");
        // Messages go through other members only when there is no link.
        context.control.closeHung(address);
      },
      declareFailed: (...declared) => this.#declareFailed(...declared),
      setOutOfReach: (address, now) => this.#setOutOfReach(address, now),
    };
  }

  get suspected(): number {
    return this.#suspicions.size;
  }

  /** True if the member is not suspected, and has not recently failed a quality check. */
  isTrusted(address: string): boolean {
    return !this.#suspicions.has(address) && !this.#qualityChecks.wasFoundLate(address);
  }

  // Inputs.

  #onProbeAnswered({ address, sentAtMs, isTimely }: ProbeAnswered, now: number): void {
    if (isTimely) {
      this.#isolation.onTimely(sentAtMs);
      this.#context.health.onTimely();
      this.#context.warnings.clear("member-unreachable", address);
      this.#qualityChecks.onResult(address, true, now);
    } else {
      // Dead members never answer, so the fault is ours or our network's.
      this.#isolation.onOwnFault(now);
    }
    this.#onAnswered(address, now);
  }

  /** The member did not answer in time. */
  #onMissed(address: string, now: number): void {
    const { table, history, links, timing } = this.#context;
    // For a dead member this is no news, and would push the cause of its death out of the history.
    if (table.live(address) !== undefined) history.add(address, { type: "probe-missed" }, now);
    // An ack that waits behind the member's own messages shows a full line, not a lossy one.
    const isLineFull = links
      .allTo(address)
      .some(({ bulkAtMs }) => now - bulkAtMs < timing.linkTimeoutMs);
    this.#qualityChecks.onResult(address, isLineFull, now);
    if (this.#checks.has(address)) this.#checks.onMissed(address, now);
    else this.#onResult(address, "silent", [], 0, now);
  }

  /** Another watcher asks us to check a member. */
  #onIndirectProbe(link: LinkState, ask: IndirectProbe, now: number): void {
    const { table, counters } = this.#context;
    // The asker has stopped waiting.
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
    // The member left, but the asker has only seen its links end.
    if (entry.record.status === "left")
      this.#context.control.sendRecord(link, entry.record, entry.isDoubted);
    remember(this.#askedAtMs, address, COORDINATOR_PATIENCE_MS, now);
    const suspicion = this.#suspicions.get(address);
    suspicion?.onIndirectProbe(now);
    if (qualityCheck > 0) this.#qualityChecks.serve(address, asker, now);
    else if (suspicion?.ownResult === "refused") this.#answer(asker, "refused", 0);
    else this.#checks.begin(address, asker, now);
  }

  /** A watcher answers our indirect probe. */
  #onIndirectResult(link: LinkState, answer: IndirectResult, now: number): void {
    const watcher = link.address;
    if (watcher === undefined) return;
    if (this.#qualityChecks.onIndirectResult(watcher, answer, now)) return;
    for (const suspicion of this.#suspicions.values()) {
      if (suspicion.onIndirectResult(watcher, answer, now)) return;
    }
  }

  /** The member's record changed. That ends an old suspicion, and the quality check of a member that is now dead. */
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
    if (isListed) this.#noteCleared(address, "it rose above it", now);
    this.#end(address);
  }

  onTimeout(now: number): void {
    this.#checks.onTimeout(now);
    this.#qualityChecks.onTimeout(now);
    for (const suspicion of this.#suspicions.values()) {
      if (now >= suspicion.dueAtMs) suspicion.evaluate(now);
    }
  }

  /** Time counts against a suspect only while others ack our probes, so we probe a member that should answer. */
  #proveOwnNetwork(now: number): void {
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

  /** Probes a member at once, even if a dial has just failed. */
  #probe(address: string, now: number): boolean {
    this.#context.control.backoff.reset(address);
    return this.#context.prober.probe(address, now);
  }

  // Suspicion.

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
    // The fact that ends the suspicion of an earlier boot may still be queued.
    const record = this.#context.table.live(address)?.record;
    if (record === undefined || !suspicion.isOf(record)) return;
    suspicion.ownResult = result;
    suspicion.evaluate(now);
  }

  #suspect(address: string, result: Confirmation, checkMs: number, now: number): void {
    const { table, history, counters, memberEvents } = this.#context;
    const record = table.live(address)?.record;
    if (record === undefined || address === table.own.address) return;
    // A peer without recent acks, or that was declared failed itself, doubts itself first.
    const isInDoubt = table.isDeclaredFailed || !this.#isolation.isProven(now);
    if (this.#suspicions.size >= FEW_SUSPECTS && isInDoubt) return;
    // More suspicions than can end in a declaration only add traffic; a closed port is soon settled.
    if (this.#suspicions.size >= MANY_SUSPECTS && result !== "refused") return;
    counters.suspicions += 1;
    const reason = result === "refused" ? "its port is closed" : "it does not answer";
    history.add(address, { type: "suspected", reason }, now);
    memberEvents.onSuspected(record, reason);
    table.setSuspected(address, true);
    const askAtMs = now + this.#askDelayMs(address, result, checkMs, now);
    const suspicion = new Suspicion(this.#suspicionContext, record, result, askAtMs, now);
    this.#suspicions.set(address, suspicion);
    if (this.#suspicions.size === 1 && result === "silent") this.#proveOwnNetwork(now);
    suspicion.evaluate(now);
  }

  /** One suspicion coordinator is enough; the others wait for its outcome. */
  #askDelayMs(address: string, result: Confirmation, checkMs: number, now: number): number {
    const askedAtMs = this.#askedAtMs.get(address) ?? Number.NEGATIVE_INFINITY;
    if (now - askedAtMs < COORDINATOR_PATIENCE_MS) return COORDINATOR_PATIENCE_MS;
    if (result !== "refused") return 0;
    // The watchers that saw its link break start one after another.
    const { table } = this.#context;
    const hashOf = (watcher: string) => hashText(`${address} ${watcher}`, 0);
    const own = hashOf(table.own.address);
    const before = [...table.otherWatchersOf(address)].filter((watcher) => hashOf(watcher) < own);
    // If our port probes were slow, the first question is too, and after a short step all would dial all.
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
    this.#end(address);
    const clearedAtMs = this.#clearedAtMs.get(address) ?? Number.NEGATIVE_INFINITY;
    remember(this.#clearedAtMs, address, RELAPSE_MS, now);
    if (now - clearedAtMs < RELAPSE_MS) this.#qualityChecks.beginOwn(address, now);
  }

  /**
   * Members that hear only each other confirm each other's suspicions, and replace the watchers that they suspect. So
   * the confirmations must far outnumber the members that do not answer us. In a full mesh, every receiver of the
   * declaration watches the member itself.
   */
  #mayBeDeaf(address: string, asked: Iterable<string>, confirming: readonly string[]): boolean {
    if (this.#context.table.liveCount <= FULL_MESH_MEMBERS) return false;
    const unheard = new Set([...asked, ...this.#suspicions.keys()]);
    for (const each of [address, ...confirming]) unheard.delete(each);
    return confirming.length <= 2 * unheard.size;
  }

  /** Containers on one machine have different hosts, but then the watcher's own acks are late too. */
  #mayVeto(watcher: string, address: string): boolean {
    const isBeside = (other: string): boolean =>
      parseAddress(other)?.host === parseAddress(address)?.host;
    return (
      this.isTrusted(watcher) && (!isBeside(watcher) || isBeside(this.#context.table.own.address))
    );
  }

  /** A declaration that most watchers have not agreed on waits as a failure report. */
  #declareFailed(address: string, { cause, reason, isAgreed }: Declaration, now: number): void {
    const { table, wallClock, rumorSender, history, counters, outbox } = this.#context;
    counters.failuresDeclared += 1;
    history.add(address, { type: "declared-failed", reason }, now);
    this.#end(address);
    const entry = table.live(address);
    if (entry === undefined) return;
    const expiresAt = wallClock.expiry(now, entry.isUnproven);
    const record = deadRecord(entry.record, "failed", expiresAt, { cause, by: table.own.address });
    if (!isAgreed) return outbox.report({ type: "report-failure", record, reason });
    rumorSender.announce(record, now, reason);
    table.forgetExcess();
  }

  /** A cut-off peer suspects only a few members at a time, so unlisting only suspects would take a minute for each few. */
  #setOutOfReach(suspect: string, now: number): void {
    const { table, history } = this.#context;
    const addresses = new Set([suspect]);
    if (this.#isolation.hearsNobody(now)) {
      for (const { address, record, isUnreachable } of table.entries())
        if (record.status === "live" && !isUnreachable) addresses.add(address);
      addresses.delete(table.own.address);
    }
    for (const address of addresses) {
      history.add(address, { type: "out-of-reach" }, now);
      this.#end(address);
      table.setUnreachable(address, true, "we hear from nobody");
    }
  }

  #end(address: string): void {
    this.#suspicions.delete(address);
    this.#context.table.setSuspected(address, false);
  }

  // Indirect probes.

  /** Sends a watcher an indirect probe. Returns its sequence number, or undefined if it cannot be asked. */
  #ask(watcher: string, address: string, qualityCheck: number, now: number): number | undefined {
    const { table, prober, control, timing } = this.#context;
    const isPortClosed = this.#suspicions.get(address)?.ownResult === "refused";
    // A slow watcher's answer would come too late, and the question would add to its load.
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
