// Read-only queries of a node: its members, its links and its health.

import type { HistogramFigures } from "../../base/core/histogram.js";
import type { Fingerprint } from "../../base/core/members/fingerprint.js";
import type { NodeCounters } from "../../base/core/node-counters.js";
import type { ExchangeOutcomes } from "./detection/pending-probes.js";
import type { KeptMember } from "./discovery/snapshot.js";
import { type LinkDetail, linkDetails } from "./links/link-details.js";
import type { CrashLoop } from "./table/crash-history.js";
import type { TimedStep } from "./table/history.js";
import { keptOf } from "./table/kept-members.js";
import type { Member, MemberDetail } from "./table/member.js";
import type { MemberCapabilities } from "./table/member-capabilities.js";
import type { MemberRecord } from "./table/member-record.js";
import { isMember } from "./table/member-views.js";
import type { MembershipTable } from "./table/membership-table.js";
import type { CodedSymbol } from "./table/sketch.js";
import type { TableEntry } from "./table/table-entry.js";
import type { Wiring } from "./wiring.js";

/** The read-only queries of `Node`, the membership state machine of one peer. */
export class NodeView {
  readonly #parts: Wiring;

  constructor(parts: Wiring) {
    this.#parts = parts;
  }

  get counters(): Readonly<NodeCounters> {
    return this.#parts.counters;
  }

  get address(): string {
    return this.#parts.address;
  }

  /** This peer as its own member list shows it. */
  get self(): Member {
    return this.#parts.views.self;
  }

  get own(): MemberRecord {
    return this.#parts.table.own;
  }

  /** Yields the live members, starting with this peer. With "all", it also yields failed and left members. */
  members(include: "live" | "all"): Generator<Member> {
    return this.#parts.views.members(include);
  }

  /** The details of every member. `wallOffsetMs` converts the core's times to wall-clock times. */
  details(wallOffsetMs: number): MemberDetail[] {
    return this.#parts.views.details(wallOffsetMs);
  }

  detail(address: string, wallOffsetMs: number): MemberDetail | undefined {
    return this.#parts.views.detail(address, wallOffsetMs);
  }

  /** The addresses of a member's watchers. */
  watchersOf(address: string): readonly string[] {
    return this.#parts.views.watchersOf(address);
  }

  /** The members that are in a crash loop. */
  crashLoops(now: number): CrashLoop[] {
    return this.#parts.crashHistory.loops(now);
  }

  /** The round-trip times of answered probes. */
  get roundTrips(): HistogramFigures {
    return this.#parts.peerStatistics.roundTrips.figures;
  }

  /** A histogram of how old updates were when they arrived as rumors. */
  get arrivals(): HistogramFigures {
    return this.#parts.updates.arrivals.figures;
  }

  /** Counts the outcomes of the anti-entropy exchanges that this peer started. */
  get exchangeOutcomes(): ExchangeOutcomes {
    return this.#parts.prober.pending.exchangeOutcomes;
  }

  /** How often our list has matched that of another member, other than a one-off member. */
  get matchCount(): number {
    return this.#parts.prober.matchCount;
  }

  /** Whether no other native member is listed, except one-off members. */
  get isAlone(): boolean {
    return this.#parts.table.isAlone;
  }

  /** Our links that are ready. */
  links(now: number): readonly LinkDetail[] {
    return linkDetails(this.#parts.links, this.#parts.table, this.#parts.peerStatistics, now);
  }

  /** The node's time of day, in milliseconds since 2024. */
  wallMs(now: number): number {
    return this.#parts.wallClock.wallMs(now);
  }

  /**
   * The cluster's estimated wall-clock time, against which this node validates the timestamps in other peers' records.
   */
  commonMs(now: number): number {
    return this.#parts.wallClock.commonMs(now);
  }

  /** The random ID of this process, as sent in its hellos. */
  get process(): number {
    return this.#parts.identity.process;
  }

  /** The optional protocol features that each member supports, besides membership itself. */
  get capabilities(): MemberCapabilities {
    return this.#parts.capabilities;
  }

  /** The overlay graph, as our member list defines it. */
  get graph(): Pick<MembershipTable, "overlay" | "neighbours"> {
    return this.#parts.table;
  }

  /** The ids of our cluster, the current one first; empty until we are part of one. */
  get clusterIds(): readonly number[] {
    return this.#parts.identity.clusterIds.all;
  }

  /**
   * The cluster ids to save to disk. Undefined if this peer has no id yet, and started from a saved state that listed
   * members but no cluster ids.
   */
  get keptClusterIds(): readonly number[] | undefined {
    const { clusterIds, isSnapshotWithoutIds: isMemoryWithoutIds } = this.#parts.identity;
    return clusterIds.isEmpty && isMemoryWithoutIds ? undefined : clusterIds.all;
  }

  /** The fingerprint of the replicated member list. Peers compare it to detect differences. */
  get fingerprint(): Fingerprint {
    return this.#parts.table.fingerprint;
  }

  /**
   * Returns the first `length` symbols of a rateless invertible Bloom lookup table (IBLT) over all member records. Used
   * by test checkers.
   */
  symbols(length: number): readonly CodedSymbol[] {
    return this.#parts.table.symbols(length);
  }

  /** The table entry of each member. */
  entries(): Iterable<TableEntry> {
    return this.#parts.table.entries();
  }

  /**
   * The highest generation at this address that is known to have ended, or 0. A generation has ended if it has left,
   * was forgotten, or was replaced by a later one.
   */
  endedGenerationOf(address: string): number {
    const { generation = 1, status } = this.#parts.table.get(address)?.record ?? {};
    return status === "left" || status === "forgotten" ? generation : generation - 1;
  }

  /** The record of a live member. */
  recordOf(address: string): MemberRecord | undefined {
    return this.#parts.table.live(address)?.record;
  }

  /**
   * Returns the last record version of a member that left, was declared failed or was forgotten. Returns -1 if the
   * member is only unreachable from this peer, because it may still be alive. Returns undefined for any other address.
   */
  deadVersion(address: string): number | undefined {
    const entry = this.#parts.table.get(address);
    if (entry === undefined) return undefined;
    if (entry.record.status !== "live") return entry.record.version;
    return entry.isUnreachable ? -1 : undefined;
  }

  /** All records held, tombstones included. */
  records(): MemberRecord[] {
    return this.#parts.table.records();
  }

  /** True when that address is a member, live or dead. */
  remembers(address: string): boolean {
    return isMember(this.#parts.table.get(address)?.record);
  }

  /** How many live members that speak the native (not the legacy) protocol are listed, including this peer. */
  get liveCount(): number {
    return this.#parts.table.liveCount;
  }

  /** True when that address is listed as a live member. */
  lists(address: string): boolean {
    return this.#parts.table.live(address) !== undefined;
  }

  /** Returns this peer's recorded interactions with the member at `address`. */
  explain(address: string): readonly TimedStep[] {
    return this.#parts.history.of(address);
  }

  /**
   * True if this peer has been out of contact with the cluster for too long to share its member list. The list could
   * revive members that died long ago, and whose tombstones the other peers have already dropped.
   */
  isOutOfDate(now: number): boolean {
    return this.#parts.absence.isLong(now);
  }

  /** The members to persist for the next start. */
  *keptMembers(now: number): Generator<KeptMember> {
    yield* keptOf(this.#parts.table, this.#parts.wallClock, now);
    yield* this.#parts.former.kept(now);
  }

  /** True after our leave has completed or timed out. */
  get hasLeft(): boolean {
    return this.#parts.leave.hasEnded;
  }

  get isLeaving(): boolean {
    return this.#parts.state.isLeaving;
  }

  /** The current sizes of the bounded collections. */
  get sizes() {
    return {
      live: this.#parts.table.liveCount,
      dead: this.#parts.table.deadCount,
      candidates: this.#parts.dials.waiting,
      seeds: this.#parts.seedSchedule.size,
      links: this.#parts.links.size,
      rumors: this.#parts.rumors.size,
      probes: this.#parts.prober.pending.size,
      suspected: this.#parts.detector.suspected,
    };
  }

  /** True while this peer stays quiet because another process uses its address. */
  get hasYielded(): boolean {
    return this.#parts.state.hasYielded;
  }

  /** Maps each of our overlay neighbours to whether we have a ready link to it that is not hung. */
  get neighbours(): ReadonlyMap<string, boolean> {
    return new Map(
      Array.from(this.#parts.table.neighbours(), (address) => [
        address,
        this.#parts.links.readyTo(address) !== undefined,
      ]),
    );
  }

  /** The problems that need an operator's attention, each with a suggested remedy. */
  warnings(now: number): string[] {
    const { warnings, control } = this.#parts;
    return [...warnings.messages(now), ...control.congestion.warnings];
  }

  /** Maps each warning about an unreachable member to that member's address. */
  unreachableByWarning(): Map<string, string> {
    return this.#parts.warnings.subjectsOf("member-unreachable");
  }

  /** Whether this peer hears from no member, although it still lists some. */
  get isUnanswered(): boolean {
    return this.#parts.detector.isUnanswered;
  }

  /** Lifeguard's score of our own health: 0 is good, 8 is worst. */
  get healthScore(): number {
    return this.#parts.health.score;
  }
}
