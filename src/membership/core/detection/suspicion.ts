// The suspicion of one member: when it began, which watchers confirm it, and when it times out. This combines
// SWIM's indirect probes and suspicion, with Lifeguard's decay.

import {
  ACK_PATIENCE_MS,
  ASK_ALL_MS,
  COORDINATOR_PATIENCE_MS,
  FIRST_ASKED,
  JUST_DEAD_PERIODS,
  REFUSED_ALONE_MS,
} from "../../../base/core/native-timing.js";
import type { Congestion } from "../links/congestion.js";
import type { IndirectResult } from "../links/frames.js";
import type { History, ProbeResult } from "../table/history.js";
import type { FailureCause, MemberRecord } from "../table/member-record.js";
import type { Isolation, IsolationContext } from "./isolation.js";
import type { ReachabilityChecks } from "./reachability-checks.js";
import { confirmationsNeeded, suspicionMs } from "./suspicion-timeout.js";

/** A peer without recent acks rechecks its suspects this many times more slowly. */
const UNPROVEN_PAUSE = 4;

/** A result that confirms a suspicion. */
export type Confirmation = Exclude<ProbeResult, "reachable">;

/** The decision that a member has failed. */
export interface Declaration {
  readonly cause: FailureCause;
  /** The cause in words, with the details that only this peer knows. */
  readonly reason: string;
  /** Whether most other watchers confirmed it. */
  readonly isAgreed: boolean;
}

/** An unanswered indirect probe. */
interface Question {
  readonly seq: number;
  deadlineMs: number;
}

/** The dependencies of a {@link Suspicion}. */
export interface SuspicionContext extends Pick<IsolationContext, "table" | "timing" | "health"> {
  readonly history: History;
  readonly congestion: Congestion;
  readonly checks: ReachabilityChecks;
  readonly isolation: Isolation;
  /** True if so few of the `asked` confirm that they and we may be the ones who do not hear. */
  mayBeDeaf(address: string, asked: Iterable<string>, confirming: readonly string[]): boolean;
  /** When another member last died or was forgotten. */
  lastDeadAtMs(): number;
  /** Also probes over a fresh link, if the existing one brought no answer. */
  probeAfresh(address: string, now: number): void;
  /** Sends a watcher an indirect probe. Returns its sequence number, or undefined if it cannot be asked. */
  ask(watcher: string, address: string, qualityCheck: number, now: number): number | undefined;
  /** Ends the suspicion because the member is alive. */
  clear(address: string, reason: string, now: number): void;
  /** A watcher reaches the member that we cannot reach. */
  onReachedBy(watcher: string, address: string, now: number): void;
  /** Ends the suspicion with a declaration. */
  declareFailed(address: string, declaration: Declaration, now: number): void;
  /** Ends the suspicion without a declaration, because this peer is the one that is cut off. */
  setOutOfReach(address: string, now: number): void;
}

/** The suspicion of one member, from its first missed answer on. */
export class Suspicion {
  /** When {@link evaluate} is next due. */
  dueAtMs = 0;
  /** The result of our own check. */
  ownResult: Confirmation;
  readonly #context: SuspicionContext;
  /** The member's record when the suspicion began. */
  readonly #record: MemberRecord;
  #startedAtMs: number;
  /** Since when other peers have been answering us. */
  #soundSinceMs: number;
  /** The results of the watchers that confirm the suspicion. */
  readonly #confirmations = new Map<string, Confirmation>();
  readonly #questions = new Map<string, Question>();
  /** Watchers that did not answer us. */
  readonly #unanswering = new Set<string>();
  #hasAskedAgain = false;
  /** Until then we leave the coordination to another watcher. */
  #askAtMs: number;
  /** When we ask all watchers, not just the first few. */
  #askAllAtMs: number;
  /** When we check the member again. */
  #lookAtMs: number;
  /** Whether other peers were answering us at the last check. */
  #wasProven = true;
  /** Since when most watchers have found its port closed. */
  #refusedAtMs = Number.POSITIVE_INFINITY;
  /** When we decide. */
  #decideAtMs = 0;

  /** The watchers are asked from `askAtMs` on. */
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
    this.#soundSinceMs = now;
    this.#askAtMs = askAtMs;
    // A closed port is settled at once.
    this.#askAllAtMs = askAtMs + (ownResult === "refused" ? 0 : ASK_ALL_MS);
    this.#lookAtMs = now + context.timing.probeTimeoutMs;
  }

  /** True while the member has neither refuted the suspicion nor restarted. */
  isOf({ generation, incarnation }: MemberRecord): boolean {
    return generation === this.#record.generation && incarnation === this.#record.incarnation;
  }

  /** Another watcher sent us an indirect probe for the member. The first watcher to ask is the coordinator. */
  onIndirectProbe(now: number): void {
    if (this.#questions.size > 0) return;
    this.#askAtMs = Math.max(this.#askAtMs, now + COORDINATOR_PATIENCE_MS);
  }

  /** Handles a watcher's answer. Returns false if we did not ask for it. */
  onIndirectResult(watcher: string, { seq, result }: IndirectResult, now: number): boolean {
    const { history, isolation, clear } = this.#context;
    const { address } = this.#record;
    const question = this.#questions.get(watcher);
    if (question?.seq !== seq) return false;
    this.#questions.delete(watcher);
    history.add(address, { type: "indirect-result", watcher, result }, now);
    if (now <= question.deadlineMs) isolation.onTimely(now - 1);
    if (result === "reachable") {
      // Others reach it and we do not: the fault may be ours.
      isolation.onOwnFault(now);
      clear(address, `${watcher} reaches it`, now);
      this.#context.onReachedBy(watcher, address, now);
      return true;
    }
    this.#confirmations.set(watcher, result);
    this.evaluate(now);
    return true;
  }

  /** We hear other peers again after all were silent, so the timeout restarts. */
  onHeardAgain(now: number): void {
    this.#startedAtMs = now;
    this.#soundSinceMs = now;
  }

  /** We may have slept, so all earlier results are out of date. */
  onSlept(now: number): void {
    this.onHeardAgain(now);
    this.#confirmations.clear();
    this.#questions.clear();
    this.#unanswering.clear();
    this.#refusedAtMs = Number.POSITIVE_INFINITY;
    this.#lookAtMs = now;
    this.#askAtMs = now + this.#context.timing.probeTimeoutMs;
    this.#askAllAtMs = this.#askAtMs;
    this.dueAtMs = now;
  }

  /** Extends the deadlines by the length of a stall. */
  delayBy(durationMs: number): void {
    this.#startedAtMs += durationMs;
    this.#soundSinceMs += durationMs;
    this.#lookAtMs += durationMs;
    this.#refusedAtMs += durationMs;
    this.#askAtMs += durationMs;
    this.#askAllAtMs += durationMs;
    this.dueAtMs = Math.min(this.dueAtMs, this.#lookAtMs);
    for (const question of this.#questions.values()) question.deadlineMs += durationMs;
  }

  /** Rechecks the member, asks the watchers and decides, each when it is due. */
  evaluate(now: number): void {
    this.#lookAgain(now);
    this.#giveUpQuestions(now);
    const watchers = this.#context.table.otherWatchersOf(this.#record.address);
    if (now >= this.#askAtMs) this.#ask(watchers, now);
    this.#decide(watchers, now);
    this.dueAtMs = this.#nextAtMs(now);
  }

  #lookAgain(now: number): void {
    const { isolation, timing, checks, probeAfresh } = this.#context;
    const isProven = isolation.isProven(now);
    const isBack = isProven && !this.#wasProven;
    if (now < this.#lookAtMs && !isBack) return;
    // Other peers answer us again, so the member must be probed once more before any declaration.
    if (isBack) this.#soundSinceMs = now;
    this.#wasProven = isProven;
    this.#lookAtMs = now + (isProven ? 1 : UNPROVEN_PAUSE) * timing.probeTimeoutMs;
    // A link would also find a member that is back, but an overloaded peer cannot afford one for each look.
    if (this.ownResult === "refused" && this.#context.health.score > 1)
      return checks.recheckPort(this.#record.address, now);
    checks.begin(this.#record.address, undefined, now);
    // The link may be at fault instead of the member. The checks that others request do not wait for this.
    probeAfresh(this.#record.address, now);
  }

  /** A watcher that does not answer us gets checked itself. */
  #giveUpQuestions(now: number): void {
    const { table, checks } = this.#context;
    for (const [watcher, { deadlineMs }] of this.#questions) {
      if (now < deadlineMs) continue;
      this.#questions.delete(watcher);
      this.#unanswering.add(watcher);
      if (table.get(watcher)?.isSuspected !== true) checks.begin(watcher, undefined, now);
    }
  }

  /** Asks a few watchers first, since usually one of them reaches the member, and then all. */
  #ask(watchers: ReadonlySet<string>, now: number): void {
    const { history, timing, health, ask } = this.#context;
    const { address } = this.#record;
    const asked = [this.#questions, this.#confirmations, this.#unanswering];
    let room = now < this.#askAllAtMs ? FIRST_ASKED - this.#questions.size : watchers.size;
    for (const watcher of watchers) {
      if (room <= 0) return;
      if (asked.some((those) => those.has(watcher))) continue;
      room -= 1;
      const seq = ask(watcher, address, 0, now);
      if (seq === undefined) continue;
      // The watcher needs time for its own probe.
      const deadlineMs = now + 2.5 * timing.probeTimeoutMs * health.factor;
      this.#questions.set(watcher, { seq, deadlineMs });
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
    // Only time in which others ack us counts: a peer that was cut off must catch up first. Until most watchers
    // agree, time in which our own network was seen to be bad does not count either.
    const isSound = isolation.isProvenSince(this.#startedAtMs, isRefused, now);
    if (!isSound) this.#soundSinceMs = now;
    else if (!isConfirmed) this.#soundSinceMs = Math.max(this.#soundSinceMs, isolation.faultAtMs);
    const waitMs = this.#waitMs(watchers.size, now);
    this.#decideAtMs = this.#soundSinceMs + waitMs;
    if (!isSound) {
      if (now - this.#startedAtMs >= waitMs) this.#doubtOurselves(watchers, now);
      return;
    }
    if (now < this.#decideAtMs || this.#context.table.isDeclaredFailed) return;
    if (!isConfirmed) {
      // Another watcher coordinates, or results are on their way. We never declare a failure alone without asking.
      this.#askAtMs = Math.min(this.#askAtMs, now);
      this.#askAllAtMs = Math.min(this.#askAllAtMs, now);
      this.#giveSecondChance();
      this.#ask(watchers, now);
      if (this.#questions.size > 0) return;
    }
    const isAgreed = (watchers.size === 0 || isConfirmed) && !this.#mayBeDeaf(watchers);
    const cause = isRefused ? "port-closed" : "silent";
    declareFailed(address, { cause, reason: this.#reason(watchers.size), isAgreed }, now);
  }

  /** A closed port is an answer, which a deaf peer would not get. */
  #mayBeDeaf(watchers: ReadonlySet<string>): boolean {
    if (this.ownResult === "refused") return false;
    const asked = [...watchers, ...this.#unanswering];
    return this.#context.mayBeDeaf(this.#record.address, asked, [...this.#confirmations.keys()]);
  }

  /** A question may have gone down with its link long ago: watchers that are linked now are asked once more. */
  #giveSecondChance(): void {
    if (this.#hasAskedAgain) return;
    this.#hasAskedAgain = true;
    for (const watcher of this.#context.isolation.answering()) this.#unanswering.delete(watcher);
  }

  /** Most watchers found the port closed, but one that is still checking may yet reach the member past a firewall. */
  #isAckedByNone(watchers: ReadonlySet<string>, now: number): boolean {
    this.#refusedAtMs = Math.min(this.#refusedAtMs, now);
    if (now >= this.#refusedAtMs + ACK_PATIENCE_MS) return true;
    return ![...watchers].some((watcher) => this.#questions.has(watcher));
  }

  /** No peer answers us, so the fault may be ours. We probe some others, and wait far longer. */
  #doubtOurselves(watchers: ReadonlySet<string>, now: number): void {
    const { isolation, setOutOfReach } = this.#context;
    const isAskedOut = [...watchers].every((watcher) => this.#unanswering.has(watcher));
    if (isAskedOut && isolation.isCutOff(now - this.#startedAtMs, now)) {
      setOutOfReach(this.#record.address, now);
    } else isolation.askOthers(now);
  }

  /** How long we wait before we decide. */
  #waitMs(watchers: number, now: number): number {
    const { timing, health, congestion, lastDeadAtMs } = this.#context;
    let waitMs = suspicionMs(this.#confirmations.size, confirmationsNeeded(watchers), timing);
    if (this.ownResult === "refused" && watchers === 0) {
      // Members that have just left are no longer watchers, but may still report that this one left too.
      const isAfterOther = now - lastDeadAtMs() < JUST_DEAD_PERIODS * timing.pingPeriodMs;
      waitMs = isAfterOther ? timing.pingPeriodMs : REFUSED_ALONE_MS;
    }
    // In congestion all watchers find a slow member silent, so their agreement proves little.
    const patienceMs =
      this.ownResult === "silent" ? congestion.patienceWith(this.#record.address) : 0;
    return Math.max(waitMs * health.factor, patienceMs);
  }

  /** A readable reason for the declaration. */
  #reason(watchers: number): string {
    const own = this.ownResult === "refused" ? "its port is closed" : "it does not answer us";
    if (watchers === 0) return own;
    return `${own}, and ${this.#confirmations.size} of ${watchers} watchers agree`;
  }

  #nextAtMs(now: number): number {
    const deadlinesMs = Array.from(this.#questions.values(), ({ deadlineMs }) => deadlineMs);
    const ackedByMs = this.#refusedAtMs + ACK_PATIENCE_MS;
    // Past deadlines need no timer: every later evaluation checks them.
    const stepsMs = [this.#askAtMs, this.#askAllAtMs, this.#decideAtMs, ackedByMs];
    return Math.min(this.#lookAtMs, ...deadlinesMs, ...stepsMs.filter((atMs) => atMs > now));
  }
}
