// Combines all invariant checkers of a simulation, except those for application features. Some run after every
// simulated event, and others at the end of the simulation.

import { type Limits, resolveLimits } from "../../base/core/limits.js";
import type { PeerInfo } from "../../base/core/members/record.js";
import { knownOptions } from "../../base/input/call-options.js";
import type { RecordChange } from "../../legacy/core/legacy-table.js";
import type { HistoryStep } from "../../membership/core/table/history.js";
import type { MemberEvent } from "../../membership/core/table/member.js";
import type { TableChange } from "../../membership/core/table/membership-table.js";
import type { FaultKind, StepObserver } from "../world/observers.js";
import type { SimOriginal } from "../world/original.js";
import type { SimProcess } from "../world/processes.js";
import type { SimPeer } from "../world/sim-peer.js";
import type { StepKind } from "../world/sim-transport.js";
import type { Simulator } from "../world/simulator.js";
import { Calm } from "./calm.js";
import { ClockChecker } from "./clock.js";
import { DialChecker } from "./dials.js";
import { EventStreamChecker } from "./event-stream.js";
import { DeclarationChecker } from "./failure-declarations.js";
import { LeaveChecker } from "./leaves.js";
import { LegacyRules } from "./legacy-rules.js";
import { NativeRules } from "./native-rules.js";
import { oneClusterChecker } from "./one-cluster.js";
import { OriginalListsChecker } from "./original-lists.js";
import { PromisedTimesChecker } from "./promised-times.js";
import { Reach } from "./reach.js";
import { RecoveryChecker } from "./recovery.js";
import { RestWatch } from "./rest.js";
import { TruthChecker } from "./truth.js";
import { DECEIVED, type Violate, type Violation } from "./violation.js";
import { WrittenInfoChecker } from "./written-info.js";

/** Options of a {@link CheckerSet}. They must match the simulated peers' options. */
export interface CheckerSetOptions {
  /** The ping period of all peers. Default 1,000. */
  readonly pingPeriodMs?: number;
  /** The probe timeout of all peers. Default 500. */
  readonly probeTimeoutMs?: number;
  /** The limits of all peers. Default: the peers' default limits. */
  readonly limits?: Partial<Limits>;
  /** Returns the number of the cluster that a peer belongs to. Default: all peers form one cluster. */
  readonly clusterOf?: (peer: SimPeer) => number;
}

/**
 * The longest interval between two checks of whether the peers agree on the member list. The check also runs after each
 * change to a list.
 */
const AGREE_STEP_MS = 100;
/** Only this many violations are recorded, because further ones add no information. */
const MOST_VIOLATIONS = 100;

/**
 * Checks a simulation against all invariants except those of application features: topics, requests, key owners, shards
 * and shared state. It collects violations in `violations`, and does not stop the simulation.
 */
export class CheckerSet implements StepObserver {
  /** The first hundred violations, in order. */
  readonly violations: Violation[] = [];
  readonly #sim: Simulator;
  readonly #pingPeriodMs: number;
  readonly #clusterOf: (peer: SimPeer) => number;
  readonly #calm: Calm;
  readonly #words: WrittenInfoChecker;
  readonly #truth: TruthChecker;
  readonly #recovery: RecoveryChecker | undefined;
  readonly #state: NativeRules | LegacyRules;
  readonly #observers: readonly StepObserver[];
  /** Whether any member table has changed since the last agreement check. */
  #isChanged = true;
  #agreeAtMs = 0;
  /** Whether a hostile member is sending false records, or other peers may still hold such records. */
  #isDeceived = false;

  /** Creates the checkers. Pass the set to {@link Simulator.observe} to start them. */
  constructor(sim: Simulator, options: CheckerSetOptions = {}) {
    knownOptions("CheckerSet", options, ["pingPeriodMs", "probeTimeoutMs", "limits", "clusterOf"]);
    const { pingPeriodMs = 1_000, probeTimeoutMs = 500, clusterOf = () => 0 } = options;
    const limits = resolveLimits(options.limits);
    const { violate } = this;
    this.#sim = sim;
    this.#pingPeriodMs = pingPeriodMs;
    this.#clusterOf = clusterOf;
    this.#calm = new Calm(sim);
    this.#words = new WrittenInfoChecker(sim, violate);
    this.#truth = new TruthChecker({ sim, pingPeriodMs, violate });
    const reach = new Reach(sim, clusterOf);
    const isNative = sim.failureDetection === "suspicion";
    this.#state = isNative
      ? new NativeRules(sim, { limits, pingPeriodMs, reach, violate })
      : new LegacyRules(sim, { limits, violate });
    if (isNative) this.#recovery = new RecoveryChecker({ sim, reach, pingPeriodMs, violate });
    const basis = { pingPeriodMs, probeTimeoutMs, roundTripMs: 2 * sim.network.longestOneWayMs };
    const context = { sim, calm: this.#calm, words: this.#words, pingPeriodMs, violate };
    this.#observers = [
      // `LeaveChecker` must run before `#state`, because `#state` records a leave as a fault of the leaving peer.
      // `LeaveChecker` needs to know whether the peer was healthy before that fault.
      ...(isNative ? [new LeaveChecker(sim, reach, violate)] : []),
      this.#state,
      ...(this.#recovery === undefined ? [] : [this.#recovery]),
      this.#words,
      new EventStreamChecker(sim, violate),
      this.#truth,
      new DialChecker(sim, violate),
      oneClusterChecker(sim, clusterOf, violate),
      ...(sim.originals.length > 0 ? [new OriginalListsChecker(context)] : []),
      ...(isNative
        ? [
            new DeclarationChecker(violate),
            new ClockChecker(sim, violate),
            new PromisedTimesChecker({ ...context, basis }),
          ]
        : []),
    ];
  }

  /**
   * Returns true if no fault is active, and none has occurred in the last `durationMs`. Clock jumps do not count as
   * faults.
   */
  isCalmFor(durationMs: number): boolean {
    return this.#calm.isFor(durationMs);
  }

  /**
   * The number of times that a running member was removed although a minority of the other peers (at least one, at most
   * half) could still reach it. Such a removal is not a violation. Removals by the legacy protocol are not counted.
   */
  get doubtfulRemovals(): number {
    return this.#state.doubtfulRemovals;
  }

  /**
   * The running peers, grouped by cluster. A peer is omitted if it has withdrawn from the cluster because another
   * process advertises the same address.
   */
  get groups(): SimPeer[][] {
    const peers = this.#sim.running.filter((peer) => !peer.hasYielded);
    return [...Map.groupBy(peers, (peer) => this.#clusterOf(peer)).values()];
  }

  /**
   * Advances time until all peers list each other, and records a violation if that takes longer than the protocol
   * promises. Call it when all faults have ended. It does nothing under the legacy protocol.
   */
  checkRecovery(): void {
    this.#recovery?.check(() => this.groups);
  }

  /**
   * Like `checkRecovery`, for peers on overloaded machines. It schedules the check instead of advancing time.
   *
   * @internal
   */
  expectOverloadEnds(): void {
    this.#recovery?.expectOverloadEnds(() => this.groups);
  }

  /**
   * Advances time until all peers agree on the member list, and returns how long that took. If they do not agree within
   * `withinMs`, it records a violation and returns undefined. If a member has failed repeatedly, the limit is extended
   * by that member's rejoin back-off.
   */
  checkAgreement(withinMs: number): number | undefined {
    const tookMs = this.#state.checkAgreement(withinMs, () => this.#agree());
    if (tookMs === undefined) return undefined;
    for (const peer of this.#sim.running) this.#truth.check(peer);
    return tookMs;
  }

  /**
   * Checks that every peer lists each member's latest name and metadata. Then advances time, to check that the idle
   * cluster's traffic stays low. Call it when all faults have ended and the peers agree on the member list.
   */
  checkAtRest(): void {
    // While a hostile member's false failure reports may be circulating, some violations are tolerated. No such report
    // is pending at this point, so stop tolerating them.
    this.#isDeceived = false;
    this.#words.checkAll(this.groups);
    const rest = this.watchRest();
    this.#sim.runFor(rest.leastMs);
    rest.check();
  }

  /**
   * Starts measuring the traffic of a cluster that should be idle. Advance time, with {@link Simulator.runForAsync} if
   * an application is running, and then call `check` on the result.
   */
  watchRest(): RestWatch {
    return new RestWatch(this.#sim, this.#pingPeriodMs, this.violate);
  }

  /**
   * Whether all peers agree on the member list. The lists are compared after one of them has changed, and also
   * periodically, because a simulated legacy peer can become stuck without any list changing.
   */
  #agree(): boolean {
    const { nowMs } = this.#sim;
    if (!this.#isChanged && nowMs < this.#agreeAtMs) return false;
    this.#isChanged = false;
    this.#agreeAtMs = nowMs + AGREE_STEP_MS;
    return this.groups.every((group) => this.#sim.agreeAmong(group));
  }

  /**
   * Records a violation that other code found.
   *
   * @internal
   */
  readonly violate: Violate = (invariant, message, concerned = {}) => {
    if (this.violations.length >= MOST_VIOLATIONS) return;
    if (this.#isDeceived && DECEIVED.has(invariant)) return;
    this.violations.push({ invariant, atMs: this.#sim.nowMs, message, ...concerned });
  };

  onStep(peer: SimPeer, kind: StepKind, other: SimProcess | undefined): void {
    for (const checker of this.#observers) checker.onStep?.(peer, kind, other);
  }

  onRecordChange(observer: SimPeer, change: RecordChange): void {
    this.#isChanged = true;
    for (const checker of this.#observers) checker.onRecordChange?.(observer, change);
  }

  onTableChange(observer: SimPeer, change: TableChange): void {
    this.#isChanged = true;
    for (const checker of this.#observers) checker.onTableChange?.(observer, change);
  }

  onHistoryStep(observer: SimPeer, address: string, step: HistoryStep): void {
    for (const checker of this.#observers) checker.onHistoryStep?.(observer, address, step);
  }

  onMemberEvent(observer: SimPeer, event: MemberEvent): void {
    for (const checker of this.#observers) checker.onMemberEvent?.(observer, event);
  }

  onInfoWritten(peer: SimPeer, info: PeerInfo): void {
    for (const checker of this.#observers) checker.onInfoWritten?.(peer, info);
  }

  onStart(peer: SimPeer): void {
    for (const checker of this.#observers) checker.onStart?.(peer);
  }

  onEnd(peer: SimPeer): void {
    for (const checker of this.#observers) checker.onEnd?.(peer);
  }

  // `#calm` tracks the time since the last fault, and is updated last, so that the checkers still see how long the
  // cluster was free of faults before this one.
  onFault(kind: FaultKind, processes: readonly SimProcess[]): void {
    for (const checker of this.#observers) checker.onFault?.(kind, processes);
    this.#calm.onFault(kind);
    if (kind === "hostile") this.#isDeceived = true;
  }

  onOriginalStep(original: SimOriginal): void {
    for (const checker of this.#observers) checker.onOriginalStep?.(original);
  }
}
