// Read-only queries of a node: its members, its links and its health.

import type { NodeCounters } from "./base/counters.js";
import type { Fingerprint } from "./base/fingerprint.js";
import type { HistogramFigures } from "./base/histogram.js";
import type { Detector } from "./detection/detector.js";
import type { LocalHealth } from "./detection/local-health.js";
import type { Absence } from "./detection/long-absence.js";
import type { ExchangeOutcomes, Probes } from "./detection/pending-probes.js";
import type { ClusterIds } from "./discovery/cluster-ids.js";
import type { DialQueue } from "./discovery/dial-queue.js";
import type { FormerMembers } from "./discovery/former-members.js";
import { keptOf } from "./discovery/kept-members.js";
import type { SeedDials } from "./discovery/seed-dials.js";
import type { KeptMember } from "./discovery/snapshot.js";
import { type LinkDetail, linkDetails } from "./links/link-details.js";
import type { LinkTable } from "./links/link-table.js";
import type { MemberCapabilities } from "./membership/capabilities.js";
import type { History, TimedStep } from "./membership/history.js";
import type { Member, MemberDetail } from "./membership/member.js";
import type { MemberRecord, SentRecord } from "./membership/member-record.js";
import { isMember, type MemberViews } from "./membership/member-views.js";
import type { MembershipTable } from "./membership/membership-table.js";
import type { PeerStatistics } from "./membership/peer-statistics.js";
import type { TableEntry } from "./membership/table-entry.js";
import type { RumorQueue } from "./replication/rumor-queue.js";
import type { CodedSymbol } from "./replication/sketch.js";
import type { AddressConflict } from "./self/address-conflict.js";
import type { Leaving } from "./self/leaving.js";
import type { WallClock } from "./self/wall-clock.js";
import type { Warnings } from "./self/warnings.js";
import type { Updates } from "./updates/updates.js";

/** What a view stands on. */
export interface ViewContext {
  readonly absence: Absence;
  readonly address: string;
  readonly capabilities: MemberCapabilities;
  readonly clusterIds: ClusterIds;
  readonly isMemoryWithoutIds: boolean;
  readonly counters: NodeCounters;
  readonly detector: Detector;
  readonly dials: DialQueue;
  readonly former: FormerMembers;
  readonly health: LocalHealth;
  readonly history: History;
  readonly leaving: Leaving;
  readonly links: LinkTable;
  readonly addressConflict: AddressConflict;
  readonly peerStatistics: PeerStatistics;
  readonly probes: Probes;
  readonly process: number;
  readonly rumors: RumorQueue<SentRecord>;
  readonly seeds: SeedDials;
  readonly table: MembershipTable;
  readonly updates: Updates;
  readonly views: MemberViews;
  readonly wallClock: WallClock;
  readonly warnings: Warnings;
}

/** What a node knows, to be read. */
export class NodeView {
  readonly #parts: ViewContext;

  constructor(parts: ViewContext) {
    this.#parts = parts;
  }

  /** What it has done so far. */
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

  /** The live members with this peer itself first; with "all", those failed and left too. */
  members(include: "live" | "all"): Generator<Member> {
    return this.#parts.views.members(include);
  }

  /** All that is known of each member; `wallOffsetMs` makes the time of day of the core's times. */
  details(wallOffsetMs: number): MemberDetail[] {
    return this.#parts.views.details(wallOffsetMs);
  }

  /** All that is known of one member. */
  detail(address: string, wallOffsetMs: number): MemberDetail | undefined {
    return this.#parts.views.detail(address, wallOffsetMs);
  }

  /** Who watches that member. */
  watchersOf(address: string): readonly string[] {
    return this.#parts.views.watchersOf(address);
  }

  /** The probes that were answered, by how long that took. */
  get roundTrips(): HistogramFigures {
    return this.#parts.peerStatistics.roundTrips.figures;
  }

  /** How long updates had been on their way when they came by rumor. */
  get arrivals(): HistogramFigures {
    return this.#parts.updates.arrivals.figures;
  }

  /** How the exchanges ended that we began. */
  get exchangeOutcomes(): ExchangeOutcomes {
    return this.#parts.probes.exchangeOutcomes;
  }

  /** Our links that are ready. */
  links(now: number): readonly LinkDetail[] {
    return linkDetails(this.#parts.links, this.#parts.table, this.#parts.peerStatistics, now);
  }

  /** The time of day that it goes by, in milliseconds since 2024. */
  wallMs(now: number): number {
    return this.#parts.wallClock.wallMs(now);
  }

  /** The time of day by which it judges what others say. */
  commonMs(now: number): number {
    return this.#parts.wallClock.commonMs(now);
  }

  /** The number of this process, as its hellos tell it. */
  get process(): number {
    return this.#parts.process;
  }

  /** What each member supports beside membership. */
  get capabilities(): MemberCapabilities {
    return this.#parts.capabilities;
  }

  /** The ids of our cluster, the present one first; none before we are part of one. */
  get clusterIds(): readonly number[] {
    return this.#parts.clusterIds.all;
  }

  /** The same to keep; undefined where members of an earlier boot are remembered, and not of which cluster. */
  get keptClusterIds(): readonly number[] | undefined {
    const { clusterIds, isMemoryWithoutIds } = this.#parts;
    return clusterIds.isEmpty && isMemoryWithoutIds ? undefined : clusterIds.all;
  }

  /** The fingerprint of all that peers have to agree on. */
  get fingerprint(): Fingerprint {
    return this.#parts.table.fingerprint;
  }

  /** The first coded symbols of all records; for checkers. */
  symbols(length: number): readonly CodedSymbol[] {
    return this.#parts.table.symbols(length);
  }

  /** What is held of each member. */
  entries(): Iterable<TableEntry> {
    return this.#parts.table.entries();
  }

  /** The record of a live member. */
  recordOf(address: string): MemberRecord | undefined {
    return this.#parts.table.live(address)?.record;
  }

  /**
   * The last version of a member that left or was declared failed; -1 for one that we cannot reach, which
   * may be our own fault; undefined for all others.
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

  /** How many native members are listed, this peer included. */
  get liveCount(): number {
    return this.#parts.table.liveCount;
  }

  /** True when that address is listed as a live member. */
  lists(address: string): boolean {
    return this.#parts.table.live(address) !== undefined;
  }

  /** What happened between us and that member, step by step. */
  explain(address: string): readonly TimedStep[] {
    return this.#parts.history.of(address);
  }

  /** True while nobody is to be told of others by us: they may have gone long ago, and been forgotten. */
  isOutOfDate(now: number): boolean {
    return this.#parts.absence.isLong(now);
  }

  /** What the next boot has to know of the members. */
  *keptMembers(now: number): Generator<KeptMember> {
    yield* keptOf(this.#parts.table, this.#parts.wallClock, now);
    yield* this.#parts.former.kept(now);
  }

  /** True once all were told that we leave, or the time for it ran out. */
  get hasLeft(): boolean {
    return this.#parts.leaving.hasEnded;
  }

  get isLeaving(): boolean {
    return this.#parts.leaving.isBegun;
  }

  /** How much is held of what is bounded. */
  get sizes() {
    return {
      live: this.#parts.table.liveCount,
      dead: this.#parts.table.deadCount,
      candidates: this.#parts.dials.waiting,
      seeds: this.#parts.seeds.size,
      links: this.#parts.links.size,
      rumors: this.#parts.rumors.size,
      probes: this.#parts.probes.size,
      suspected: this.#parts.detector.suspected,
    };
  }

  /** True while another process goes by our address, and this one keeps still. */
  get hasYielded(): boolean {
    return this.#parts.addressConflict.hasYielded;
  }

  /** Our neighbours in the overlay, and whether a link to each is there. */
  get neighbours(): ReadonlyMap<string, boolean> {
    return new Map(
      Array.from(this.#parts.table.neighbours(), (address) => [
        address,
        this.#parts.links.readyTo(address) !== undefined,
      ]),
    );
  }

  /** What is wrong that only people can mend, and what to do. */
  warnings(now: number): string[] {
    return this.#parts.warnings.messages(now);
  }

  /** Lifeguard's score of our own health: 0 is good, 8 is worst. */
  get healthScore(): number {
    return this.#parts.health.score;
  }
}
