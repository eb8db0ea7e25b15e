// The invariants that must hold after every simulated event (step) for peers that use the native protocol. They are
// cheap enough to be always on: each check examines only what that event changed, and whole member lists are checked
// only for a sample of the events.

import { MAX_GENERATION_LEAD_MS } from "../../base/core/members/own-record.js";
import {
  MAX_REJOIN_BACKOFF_MS,
  QUALITY_CHECK_PROBES,
  QUALITY_CHECK_STEP_MS,
  REJOIN_BACKOFF_BASE_MS,
} from "../../base/core/timing/native-timing.js";
import { QUALITY_CHECK_REASON } from "../../membership/core/detection/detector.js";
import type { MemberRecord } from "../../membership/core/table/member-record.js";
import type { TableChange } from "../../membership/core/table/membership-table.js";
import { mergeRecords } from "../../membership/core/table/merge.js";
import type { FaultKind } from "../world/observers.js";
import type { SimProcess } from "../world/processes.js";
import type { SimPeer } from "../world/sim-peer.js";
import type { StepKind } from "../world/sim-transport.js";
import type { Simulator } from "../world/simulator.js";
import { InvariantChecker, type InvariantOptions } from "./invariant-checker.js";
import {
  fingerprintCollision,
  othersMetadataBytes,
  sameInAll,
  staleDerivedValues,
} from "./list-checks.js";
import { fallenBetween, OwnerRecords, ownInfoText } from "./owner-records.js";
import { Reach } from "./reach.js";

/**
 * `FAST_PERIOD_MS` is the ping period that most simulations use. `SUSPECTED_PERIODS` is the longest duration of a
 * suspicion in ping periods, counted from the first missed probe.
 */
const FAST_PERIOD_MS = 200;
const SUSPECTED_PERIODS = 12;
/**
 * The cluster size up to which the expensive checks run at their full rate. In a cluster N times this size, they run N
 * times less often.
 */
const SMALL_CLUSTER = 8;
/** For this long after a fault or stall, the removal of the affected member does not count as a false removal. */
const TROUBLE_MS = 5_000;
/**
 * How long after a fault the checker accepts that the affected member is removed for answering probes too rarely. It is
 * longer than `TROUBLE_MS`, because such a removal takes two consecutive link-quality checks.
 */
const QUALITY_CHECKS_MS = 2 * QUALITY_CHECK_PROBES * QUALITY_CHECK_STEP_MS + TROUBLE_MS;
/**
 * How long a peer must have received no call or link frame to count as cut off. If a fault has also affected the peer
 * recently, the checker allows it to remove other members from its own list.
 */
const SILENCE_MS = 500;
/**
 * How long after a fault a peer may remove members from its own list because it suspects its own connectivity. Such a
 * removal does not declare the members failed. The period is long because links that were cut stay in TCP's backoff for
 * a while.
 */
const OWN_DOUBT_MS = 15_000;
/**
 * Faults that do not justify removing the affected member, because its process either does not notice them or must
 * recover from them by itself.
 */
const HARMLESS: ReadonlySet<FaultKind> = new Set(["jump-clock", "drift-clock", "reset", "forget"]);
const NETWORK_FAULTS: ReadonlySet<FaultKind> = new Set(["cut", "refuse", "lose", "heal"]);

/**
 * Options of the invariant checker for the native protocol. They include an optional listener for violations, which are
 * also collected in {@link NativeRules.violations}.
 */
export interface NativeInvariantOptions extends InvariantOptions {
  /**
   * The ping period of all peers. Default 200. With a longer period, the checker extends the time for which a fault
   * justifies a member's removal.
   */
  readonly pingPeriodMs?: number;
  readonly reach?: Reach;
}

/** Checks the invariants of the native membership protocol during a simulation. */
export class NativeRules extends InvariantChecker<MemberRecord> {
  protected readonly merge = mergeRecords;
  protected readonly isSame = sameInAll;
  /**
   * How much longer the checker accepts a fault as the cause of a member's removal, to allow for a ping period longer
   * than `FAST_PERIOD_MS`.
   */
  readonly #slowerMs: number;
  readonly #reach: Reach;
  readonly #words = new OwnerRecords();
  /** The latest record that each peer has written about itself. */
  readonly #own = new Map<SimPeer, { readonly life: number; readonly record: MemberRecord }>();
  /**
   * The distinct failure declarations about each address. They are counted because a peer that has failed repeatedly
   * waits longer before it rejoins.
   */
  readonly #declarations = new Map<string, Set<string>>();
  readonly #clockSetAtMs = new Map<SimProcess, number>();
  #otherFaultAtMs = Number.NEGATIVE_INFINITY;
  /**
   * When each peer last received a link frame or an incoming call (a step of the kind "request"). Answers to its own
   * calls are not counted.
   */
  readonly #heardAtMs = new Map<SimPeer, number>();
  #wasDeceived = false;

  constructor(sim: Simulator, options: NativeInvariantOptions = {}) {
    super(sim, options, Math.ceil(sim.peers.length / SMALL_CLUSTER));
    const { pingPeriodMs = FAST_PERIOD_MS } = options;
    this.#reach = options.reach ?? new Reach(sim);
    this.#slowerMs = SUSPECTED_PERIODS * Math.max(0, pingPeriodMs - FAST_PERIOD_MS);
    for (const peer of sim.peers) if (peer.native !== undefined) this.#onOwn(peer, peer.native.own);
  }

  onStep(peer: SimPeer, kind: StepKind): void {
    if (peer.native === undefined) return;
    if (kind === "request") this.#heardAtMs.set(peer, this.sim.nowMs);
    this.#checkLimits(peer);
    if (!this.isSampled()) return;
    this.#checkLists(peer);
  }

  onFault(kind: FaultKind, processes: readonly SimProcess[]): void {
    if (kind === "hostile") this.#wasDeceived = true;
    if (kind === "forget") for (const process of processes) this.#reach.noteForgotten(process);
    if (kind === "jump-clock") {
      for (const process of processes) this.#clockSetAtMs.set(process, this.sim.nowMs);
    } else this.#otherFaultAtMs = this.sim.nowMs;
    if (NETWORK_FAULTS.has(kind)) this.#reach.noteFaults();
    else if (!HARMLESS.has(kind)) {
      for (const process of processes) this.#reach.noteTrouble(process);
    }
  }

  onTableChange(observer: SimPeer, change: TableChange): void {
    const { address, before, after } = change;
    if (after === undefined) return this.#checkForgotten(observer, before);
    if (address === observer.advertised) return this.#onOwn(observer, after);
    const subject = this.sim.peerAt(address);
    if (subject === undefined) {
      // A member that a hostile peer invented may be remembered as dead for a while.
      if (this.#wasDeceived && !change.isListed) return;
      this.violate("returns-by-itself", `${observer.address} lists ${address}, which is no peer`);
      return;
    }
    this.#checkWords(observer, before, after);
    this.checkMerge(after);
    if (change.wasListed && !change.isListed) this.#checkRemoval(observer, subject, after);
    if (after.status === "failed") this.#noteDeclaration(after);
    // Treat a `forgotten` record like a failure declaration if this peer did not list the member as live. That is
    // legitimate: an operator may call `forget` for any such member, and all peers then remove it.
    if (after.status === "forgotten" && !change.wasListed) this.#noteDeclaration(after);
    if (after.status === "forgotten") this.#checkForgetting(observer, after);
  }

  /** Checks a record that a peer has written about itself. */
  #onOwn(peer: SimPeer, record: MemberRecord): void {
    const { life } = peer.host;
    const held = this.#own.get(peer);
    this.#own.set(peer, { life, record });
    this.#words.note(record);
    this.checkMerge(record);
    if (held?.life !== life) return;
    const fallen = fallenBetween(held.record, record);
    if (fallen !== undefined && !isGenerationTooFarAhead(peer, held.record))
      this.violate("owner-writes", `its own ${peer.address}: ${fallen}`);
    this.#checkReturn(peer, held.record, record);
    const isOneVersion =
      record.generation === held.record.generation && record.version === held.record.version;
    if (!isOneVersion || ownInfoText(record) === ownInfoText(held.record)) return;
    this.violate("owner-writes", `${peer.address} wrote twice at version ${record.version}`);
  }

  /**
   * Checks that only the member itself has raised its record's counters (such as incarnation and version) or changed
   * its info, and that no peer sees a counter decrease.
   */
  #checkWords(observer: SimPeer, before: MemberRecord | undefined, after: MemberRecord): void {
    const fault = this.#words.faultOf(after);
    // A false record about a dead member is never refuted, so it stays until it expires.
    const isLastingLie = this.#wasDeceived && after.status !== "live";
    if (fault !== undefined && !isLastingLie) {
      this.violate("owner-writes", `${observer.address} holds ${fault}`);
    }
    if (before === undefined) return;
    const fallen = fallenBetween(before, after);
    const { address } = after;
    if (fallen !== undefined && !this.#hasTwoOwners(address)) {
      this.violate("owner-writes", `${observer.address} saw of ${address}: ${fallen}`);
    }
    this.#checkReturn(observer, before, after);
  }

  /**
   * Whether two processes advertise this address. One of them may then raise its incarnation or version before it has
   * seen the other's latest record.
   */
  #hasTwoOwners(address: string): boolean {
    return this.sim.peers.filter(({ advertised }) => advertised === address).length > 1;
  }

  /** A member that left or failed may come back only with a higher incarnation or a new generation. */
  #checkReturn(observer: SimPeer, before: MemberRecord, after: MemberRecord): void {
    if (before.status === "live" || after.status !== "live") return;
    if (after.generation !== before.generation || after.incarnation > before.incarnation) return;
    this.violate(
      "returns-by-itself",
      `${observer.address} lists ${after.address} again, which did not rise above ${before.status}`,
    );
  }

  /**
   * A dead member's record may be dropped only when it has expired, when `maxDeadMembers` is reached, or when its
   * generation is too far ahead.
   */
  #checkForgotten(observer: SimPeer, before: MemberRecord | undefined): void {
    const core = observer.native;
    if (before === undefined || core === undefined) return;
    if (core.sizes.dead >= this.limits.maxDeadMembers) return;
    const leftMs = before.expiresAt * 60_000 - core.commonMs(observer.host.monotonicMs());
    if (leftMs <= 0 || isGenerationTooFarAhead(observer, before)) return;
    const { address, status } = before;
    this.violate(
      "returns-by-itself",
      `${observer.address} forgot that ${address} is ${status} before its time`,
    );
  }

  /** Only a member that failed or left may get the status `forgotten`. */
  #checkForgetting(observer: SimPeer, record: MemberRecord): void {
    if (this.#isKnown(record) || this.#words.hasLeft(record)) return;
    const what = `forgot ${record.address}, which nobody held to be dead`;
    this.violate("no-false-removal", `${observer.address} ${what}`);
  }

  // The following methods check that no healthy member is removed.

  /**
   * Returns how far back, in milliseconds, a fault may lie for the checker to accept it as the cause of this member's
   * removal.
   */
  #explainedMs(observer: SimPeer, address: string, after: MemberRecord): number {
    if (after.status === "live") return OWN_DOUBT_MS + this.#slowerMs;
    return (
      (failedQualityCheck(observer, address) ? QUALITY_CHECKS_MS : TROUBLE_MS) + this.#slowerMs
    );
  }

  /**
   * Checks that a removal was justified. A well-connected peer must not remove a member that was running, did not
   * stall, and was reachable for most peers.
   */
  #checkRemoval(observer: SimPeer, subject: SimPeer, after: MemberRecord): void {
    if (observer.hasYielded || subject.hasYielded) return;
    if (after.status !== "live" && this.#isKnown(after)) return;
    if (after.status === "left" || !this.#isSameProcessRunning(subject, after)) return;
    const withinMs = this.#explainedMs(observer, subject.address, after);
    const { sound, reached } = this.#reach.othersOf(subject, withinMs);
    if (!this.#reach.wasSound(subject, withinMs) || reached === 0) return;
    if (this.#reach.wasForgotten(subject, withinMs)) return;
    if (!this.#isConnected(observer, withinMs)) return;
    const isOwnDoubt = after.status === "live";
    if (isOwnDoubt && (this.#hearsNobody(observer) || !this.#reach.wasSound(observer, withinMs))) {
      return;
    }
    if (isOwnDoubt && this.#mayHaveSlept(observer, withinMs)) return;
    if (2 * reached <= sound) {
      // At most half of the healthy peers could reach the removed member, so the removal is only counted, and is no
      // violation. Skip the count after a hostile peer has acted, because it is impossible to know which removals that
      // peer caused.
      if (!this.#wasDeceived) this.doubtfulRemovals += 1;
      return;
    }
    const what = isOwnDoubt ? "gave up" : "declared-failed";
    this.violate(
      "no-false-removal",
      `${observer.address} ${what} ${subject.address}, which ran and was reached by ${reached} of ${sound}`,
      { observer: observer.address, subject: subject.address },
    );
  }

  /**
   * Whether the observing peer may believe that its machine was suspended. A peer cannot distinguish a suspension from
   * a clock jump that coincides with broken or silent links.
   */
  #mayHaveSlept(observer: SimPeer, withinMs: number): boolean {
    const sinceMs = this.sim.nowMs - withinMs;
    const clockSetAtMs = this.#clockSetAtMs.get(observer) ?? Number.NEGATIVE_INFINITY;
    return clockSetAtMs > sinceMs && this.#otherFaultAtMs > sinceMs;
  }

  /**
   * True if some peer has already declared this member failed at the same generation and incarnation. The record is
   * then gossip about a known failure, and not a new declaration.
   */
  #isKnown({ address, generation, incarnation }: MemberRecord): boolean {
    return this.#declarations.get(address)?.has(`${generation} ${incarnation}`) === true;
  }

  /** True if the process that the record describes is still running and is not leaving. */
  #isSameProcessRunning(subject: SimPeer, { generation }: MemberRecord): boolean {
    return subject.isRunning && !subject.isLeaving && subject.native?.own.generation === generation;
  }

  /**
   * True if the observing peer can reach most of the healthy peers. A stall of the observer itself is ignored, because
   * it does not justify removing another member.
   */
  #isConnected(observer: SimPeer, withinMs: number): boolean {
    if (this.#reach.wasForgotten(observer, withinMs)) return false;
    const { sound, reached } = this.#reach.othersOf(observer, withinMs);
    return 2 * reached > sound;
  }

  #hearsNobody(observer: SimPeer): boolean {
    const heardAtMs = this.#heardAtMs.get(observer) ?? Number.NEGATIVE_INFINITY;
    return this.sim.nowMs - heardAtMs > SILENCE_MS && !this.#reach.wasSound(observer, TROUBLE_MS);
  }

  #noteDeclaration({ address, generation, incarnation }: MemberRecord): void {
    this.#declarations.getOrInsert(address, new Set()).add(`${generation} ${incarnation}`);
  }

  protected override longestRejoinBackoffMs(): number {
    const failures = Math.max(0, ...Array.from(this.#declarations.values(), ({ size }) => size));
    if (failures < 2) return 0;
    return Math.min(MAX_REJOIN_BACKOFF_MS, REJOIN_BACKOFF_BASE_MS * 2 ** (failures - 2));
  }

  // The following methods check whole member lists and the peers' limits.

  protected recordsOf(peer: SimPeer): readonly MemberRecord[] {
    return peer.native?.records() ?? [];
  }

  protected checkAgreedLists(): void {
    for (const peer of this.sim.running) this.#checkLists(peer);
  }

  #checkLists(peer: SimPeer): void {
    const core = peer.native;
    if (core === undefined) return;
    for (const what of staleDerivedValues(core)) {
      this.violate("fingerprint", `the ${what} of ${peer.address} is not that of its list`);
    }
    const metadataBytes = othersMetadataBytes(core);
    const { maxMetadataOfAllBytes } = this.limits;
    if (metadataBytes > maxMetadataOfAllBytes) {
      const message = `${peer.address} holds ${metadataBytes} bytes of metadata, and may hold ${maxMetadataOfAllBytes}`;
      this.violate("limits", message, { observer: peer.address });
    }
    const twin = fingerprintCollision(peer, this.sim.peers);
    if (twin !== undefined) {
      const pair = `${peer.address} and ${twin.address}`;
      this.violate("fingerprint", `${pair} have equal fingerprints and different lists`);
    }
    this.checkListMerge(peer);
  }

  #checkLimits(peer: SimPeer): void {
    const { native: core, connectionCount } = peer;
    if (core === undefined) return;
    const { live, dead, candidates, seeds, links, rumors, suspected } = core.sizes;
    const limits = this.limits;
    const isWithin =
      live <= limits.maxMembers &&
      dead <= limits.maxDeadMembers &&
      candidates <= limits.maxCandidates &&
      seeds <= limits.maxSeeds &&
      links <= limits.maxLinks &&
      rumors <= limits.maxMembers &&
      suspected <= live &&
      connectionCount <= limits.maxLinks + limits.maxConnections;
    if (isWithin) return;
    const held = JSON.stringify({ ...core.sizes, connectionCount });
    this.violate("limits", `${peer.address} holds more than its limits: ${held}`);
  }
}

/** True if the observer has just declared the member at `address` failed for answering too rarely. */
function failedQualityCheck(observer: SimPeer, address: string): boolean {
  const last = observer.native?.explain(address).at(-1);
  return last?.type === "declared-failed" && last.reason === QUALITY_CHECK_REASON;
}

/**
 * True if no peer would accept the record, because its generation is too far ahead of the cluster's agreed time. The
 * member that wrote the record then starts a new generation.
 */
function isGenerationTooFarAhead(peer: SimPeer, { generation }: MemberRecord): boolean {
  const commonMs = peer.native?.commonMs(peer.host.monotonicMs()) ?? generation;
  return generation > commonMs + MAX_GENERATION_LEAD_MS;
}
