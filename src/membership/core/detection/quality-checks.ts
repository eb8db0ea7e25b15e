// Checks the connection quality of a member that answers only intermittently, by sending it a fixed series of probes.
// As in the Rapid membership protocol, the member is declared failed if it answers at least half of the probes late for
// most of its watchers. It need not be completely silent.
//
// A single watcher can veto the failure if all its probes were answered in time. The fault then lies in particular
// routes, and not in the member's own network connection.

import {
  QUALITY_CHECK_END_MS,
  QUALITY_CHECK_LATE,
  QUALITY_CHECK_PROBES,
  QUALITY_CHECK_REST_MS,
  QUALITY_CHECK_STEP_MS,
  RELAPSE_MS,
} from "../../../base/core/timing/native-timing.js";
import type { IndirectResult } from "../links/frames.js";
import type { ProbeResult } from "../table/history.js";
import type { MembershipTable } from "../table/membership-table.js";
import { type Asker, MAX_ASKERS } from "./reachability-checks.js";
import { confirmationsNeeded } from "./suspicion-timeout.js";

/**
 * The state of one running quality check: a fixed series of probes to one member, which counts how many are answered
 * late.
 */
interface QualityCheck {
  readonly askers: Asker[];
  /**
   * Whether this peer needs the check's result itself. False if it runs the check only because other watchers asked for
   * it.
   */
  isOwn: boolean;
  sent: number;
  results: number;
  late: number;
  nextAtMs: number;
}

/**
 * The results of a joint quality check. When a member has answered too many of our probes late, its other watchers each
 * send it their own series of probes, and report their results to us.
 */
interface JointQualityCheck {
  readonly questions: Map<string, number>;
  readonly watchers: ReadonlySet<string>;
  /**
   * The watchers that received at least one late probe answer from the member. Each counts in favour of declaring the
   * member failed, because a healthy member never answers late over a good connection.
   */
  readonly witnesses: string[];
  confirmations: number;
  endAtMs: number;
}

export interface QualityCheckContext {
  readonly table: Pick<MembershipTable, "live" | "otherWatchersOf">;
  probe(address: string, now: number): void;
  answer(asker: Asker, result: ProbeResult, late: number): void;
  /**
   * Asks a watcher to test the member's connection with a series of `probes` probes. Returns the request's sequence
   * number, or undefined if the request could not be sent.
   */
  ask(watcher: string, address: string, probes: number, now: number): number | undefined;
  /**
   * Whether the fault may lie with this peer rather than with the member at `address`. True if too few of the `asked`
   * watchers have confirmed the member's bad connection. This peer and the `confirming` watchers may then be the ones
   * that are cut off.
   */
  mayBeDeaf(address: string, asked: Iterable<string>, confirming: readonly string[]): boolean;
  /**
   * Whether `watcher` may veto declaring the member at `address` failed, provided that the member answered all its
   * probes in time. False if the watcher may be behind the same faulty connection as the member.
   */
  mayVeto(watcher: string, address: string): boolean;
  declareFailed(address: string, now: number): void;
}

/**
 * Runs this peer's quality checks, at most one for each member. A quality check is a fixed series of probes that
 * detects an unreliable connection.
 */
export class QualityChecks {
  readonly #context: QualityCheckContext;
  readonly #qualityChecks = new Map<string, QualityCheck>();
  readonly #joint = new Map<string, JointQualityCheck>();
  /**
   * The cooldown of each recently checked member. Until `untilMs`, this peer starts no check of its own on that member.
   * `isLate` is true if the member failed its latest check.
   */
  readonly #cooldowns = new Map<string, { readonly untilMs: number; readonly isLate: boolean }>();
  /**
   * The members that died during a check of their connection quality, or shortly after failing such a check. If a
   * member rejoins before the deadline stored here, it is checked again at once.
   */
  readonly #unsettled = new Map<string, number>();

  constructor(context: QualityCheckContext) {
    this.#context = context;
  }

  /**
   * Starts a series of probes that tests the member's connection, because this peer itself needs the result. It is a
   * no-op during the cooldown after the last series, and while other watchers' results for the member are being
   * collected.
   */
  beginOwn(address: string, now: number): void {
    const rest = this.#cooldowns.get(address);
    if ((rest !== undefined && rest.untilMs > now) || this.#joint.has(address)) return;
    this.#qualityCheckOf(address, now).isOwn = true;
  }

  /**
   * True if the member answered too many probes late in a recent quality check, whether this peer or another watcher
   * requested that check.
   */
  wasFoundLate(address: string): boolean {
    return this.#cooldowns.get(address)?.isLate === true;
  }

  /**
   * Checks the member's connection quality on behalf of another watcher, `asker`, and sends the result to that watcher.
   * If a check of the member is already running, `asker` receives the result of that check.
   */
  serve(address: string, asker: Asker, now: number): void {
    const { askers } = this.#qualityCheckOf(address, now);
    if (askers.length < MAX_ASKERS) askers.push(asker);
  }

  /**
   * Records whether one probe of the member's running quality check was answered in time. The check finishes when all
   * results are in, or when enough probes were late to fail it.
   */
  onResult(address: string, timely: boolean, now: number): void {
    const qualityCheck = this.#qualityChecks.get(address);
    if (qualityCheck === undefined || qualityCheck.results >= qualityCheck.sent) return;
    qualityCheck.results += 1;
    if (!timely) qualityCheck.late += 1;
    const isCertain = qualityCheck.late >= QUALITY_CHECK_LATE;
    if (isCertain || qualityCheck.results >= QUALITY_CHECK_PROBES)
      this.#end(address, qualityCheck, now);
  }

  /**
   * Records the result that another watcher reports from its series of probes. Returns false if `seq` belongs to none
   * of our requests.
   */
  onIndirectResult(watcher: string, { seq, result, late }: IndirectResult, now: number): boolean {
    for (const [address, joint] of this.#joint) {
      if (joint.questions.get(watcher) !== seq) continue;
      joint.questions.delete(watcher);
      if (late > 0) joint.witnesses.push(watcher);
      if (late >= QUALITY_CHECK_LATE) joint.confirmations += 1;
      const mayVeto = (each: string): boolean => this.#context.mayVeto(each, address);
      if (result === "reachable" && late === 0 && mayVeto(watcher)) this.#joint.delete(address);
      // Wait with the decision until every watcher that could veto the failure has reported. A veto tends to arrive
      // last, because a watcher that sees many late answers stops probing early.
      else if (!joint.questions.keys().some(mayVeto)) this.#judge(address, joint, now);
      return true;
    }
    return false;
  }

  /**
   * Asks the member's other watchers to check its connection quality with their own series of probes. It is called
   * after the member has answered too many of our probes late.
   */
  beginJoint(address: string, now: number): void {
    const watchers = this.#context.table.otherWatchersOf(address);
    const questions = new Map<string, number>();
    for (const watcher of watchers) {
      const seq = this.#context.ask(watcher, address, QUALITY_CHECK_PROBES, now);
      if (seq !== undefined) questions.set(watcher, seq);
    }
    const endAtMs = now + 2 * QUALITY_CHECK_PROBES * QUALITY_CHECK_STEP_MS;
    this.#joint.set(address, { questions, watchers, witnesses: [], confirmations: 0, endAtMs });
  }

  /** Cancels the checks of a member that has died, so that its earlier late probes do not count if it rejoins. */
  onDead(address: string, now: number): void {
    const isInDoubt = this.#qualityChecks.has(address) || this.wasFoundLate(address);
    if (isInDoubt) this.#unsettled.set(address, now + RELAPSE_MS);
    this.#joint.delete(address);
    this.#qualityChecks.delete(address);
    this.#cooldowns.delete(address);
  }

  /**
   * Called when a member is listed as live. If it recently died while its link quality was in doubt, it is checked
   * again at once.
   */
  onListed(address: string, now: number): void {
    if (this.#unsettled.delete(address)) this.beginOwn(address, now);
  }

  onTimeout(now: number): void {
    for (const [address, qualityCheck] of this.#qualityChecks) {
      if (now < qualityCheck.nextAtMs) continue;
      if (qualityCheck.sent >= QUALITY_CHECK_PROBES) {
        // Some probes have no result, because they could not be sent. End the check without counting them as late.
        this.#end(address, qualityCheck, now);
        continue;
      }
      qualityCheck.sent += 1;
      qualityCheck.nextAtMs =
        now +
        (qualityCheck.sent < QUALITY_CHECK_PROBES ? QUALITY_CHECK_STEP_MS : QUALITY_CHECK_END_MS);
      this.#context.probe(address, now);
    }
    for (const [address, joint] of this.#joint) {
      if (now < joint.endAtMs) continue;
      this.#judge(address, joint, now);
      this.#joint.delete(address);
    }
    for (const [address, { untilMs }] of this.#cooldowns) {
      if (now >= untilMs) this.#cooldowns.delete(address);
    }
    for (const [address, untilMs] of this.#unsettled) {
      if (now >= untilMs) this.#unsettled.delete(address);
    }
  }

  nextAtMs(): number {
    let nextAtMs = Number.POSITIVE_INFINITY;
    for (const qualityCheck of this.#qualityChecks.values())
      nextAtMs = Math.min(nextAtMs, qualityCheck.nextAtMs);
    for (const { endAtMs } of this.#joint.values()) nextAtMs = Math.min(nextAtMs, endAtMs);
    return nextAtMs;
  }

  delayBy(durationMs: number): void {
    for (const qualityCheck of this.#qualityChecks.values()) qualityCheck.nextAtMs += durationMs;
    for (const joint of this.#joint.values()) joint.endAtMs += durationMs;
  }

  #judge(address: string, joint: JointQualityCheck, now: number): void {
    const { table, mayBeDeaf, declareFailed } = this.#context;
    const { watchers, witnesses, confirmations } = joint;
    if (confirmations < confirmationsNeeded(watchers.size)) return;
    if (mayBeDeaf(address, watchers, witnesses)) return;
    this.#joint.delete(address);
    if (table.live(address) !== undefined) declareFailed(address, now);
  }

  #qualityCheckOf(address: string, now: number): QualityCheck {
    return this.#qualityChecks.getOrInsertComputed(address, () => ({
      askers: [],
      isOwn: false,
      sent: 0,
      results: 0,
      late: 0,
      nextAtMs: now,
    }));
  }

  #end(address: string, qualityCheck: QualityCheck, now: number): void {
    this.#qualityChecks.delete(address);
    const isLate = qualityCheck.late >= QUALITY_CHECK_LATE;
    this.#cooldowns.set(address, { untilMs: now + QUALITY_CHECK_REST_MS, isLate });
    for (const asker of qualityCheck.askers) {
      this.#context.answer(asker, isLate ? "silent" : "reachable", qualityCheck.late);
    }
    if (qualityCheck.isOwn && isLate) this.beginJoint(address, now);
  }
}
