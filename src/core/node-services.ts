// The parts of a node, and how each reaches the others.

import { parseAddress } from "./base/address.js";
import { NodeCounters } from "./base/counters.js";
import type { Limits } from "./base/limits.js";
import { RequestRates } from "./base/link-request-rates.js";
import { type NativeTiming, nativeTiming } from "./base/native-timing.js";
import type { Random } from "./base/random.js";
import { RejectionCounter } from "./base/rejection.js";
import { Detector } from "./detection/detector.js";
import { ExchangePartner } from "./detection/exchange-partner.js";
import { ExchangeSchedule } from "./detection/exchange-schedule.js";
import { LocalHealth } from "./detection/local-health.js";
import { Absence } from "./detection/long-absence.js";
import { Probes } from "./detection/pending-probes.js";
import { Prober } from "./detection/prober.js";
import { ClusterIds } from "./discovery/cluster-ids.js";
import { DialQueue } from "./discovery/dial-queue.js";
import { FormerMembers } from "./discovery/former-members.js";
import { MassJoin } from "./discovery/mass-join.js";
import { Reconnects } from "./discovery/reconnects.js";
import { SeedDials } from "./discovery/seed-dials.js";
import { SeedSchedule } from "./discovery/seed-schedule.js";
import { Handshake } from "./links/handshake.js";
import { LinkControl } from "./links/link-control.js";
import { LinkInquiries } from "./links/link-inquiries.js";
import { LinkPurposes } from "./links/link-purposes.js";
import { LinkTable } from "./links/link-table.js";
import { NeighbourLinks } from "./links/neighbour-links.js";
import { MemberCapabilities, withCapabilities } from "./membership/capabilities.js";
import { History } from "./membership/history.js";
import type { MemberEvent } from "./membership/member.js";
import { MemberEvents } from "./membership/member-events.js";
import type { MemberRecord, SentRecord } from "./membership/member-record.js";
import { MEMBER_KIND } from "./membership/member-replication.js";
import { MemberViews } from "./membership/member-views.js";
import { MembershipTable } from "./membership/membership-table.js";
import { firstRecord } from "./membership/own-member.js";
import { PeerStatistics } from "./membership/peer-statistics.js";
import { TableChanges } from "./membership/table-changes.js";
import type { NodeEffect } from "./node-io.js";
import type { NativeObserver, NodeOptions } from "./node-options.js";
import { NodeView } from "./node-view.js";
import { Exchanges } from "./replication/exchanges.js";
import { RumorQueue } from "./replication/rumor-queue.js";
import { AddressConflict } from "./self/address-conflict.js";
import { ClockComparison } from "./self/clock-comparison.js";
import { announceOverNewLinks } from "./self/leave-announcement.js";
import { Leaving } from "./self/leaving.js";
import { Refutation } from "./self/refutation.js";
import { SelfCorrection } from "./self/self-correction.js";
import { WallClock } from "./self/wall-clock.js";
import { Warnings } from "./self/warnings.js";
import { Newcomers } from "./updates/newcomers.js";
import { RecordAdmission } from "./updates/record-admission.js";
import { Updates } from "./updates/updates.js";

/** Nodes that start from one base share a cluster id. */
const BASE_IDS: readonly number[] = [1];

/** All parts of one node. Each gets this one object, and its `…Context` type names what it uses of it. */
export class NodeServices {
  readonly view = new NodeView(this);
  readonly control = new LinkControl(this);
  readonly handshake = new Handshake(this);
  readonly selfCorrection = new SelfCorrection(this);
  readonly tableChanges = new TableChanges(this);
  readonly admission: RecordAdmission = new RecordAdmission(this);
  readonly counters = new NodeCounters();
  readonly address: string;
  readonly ownHost: string | undefined;
  readonly cluster: string;
  readonly limits: Limits;
  readonly timing: NativeTiming;
  readonly random: Random;
  readonly wallClock: WallClock;
  readonly clockComparison: ClockComparison;
  readonly legacyPeers: () => readonly string[];
  readonly observer: NativeObserver | undefined;
  readonly rejections = new RejectionCounter();
  readonly memberEvents = new MemberEvents((event) => this.event(event));
  readonly history = new History((address, step) => this.observer?.onHistoryStep?.(address, step));
  readonly warnings = new Warnings((warning, message) =>
    this.event({ type: "peer-warned", member: this.view.self, warning, message }),
  );
  readonly peerStatistics: PeerStatistics;
  readonly health = new LocalHealth();
  readonly probes = new Probes();
  readonly prober: Prober;
  readonly links: LinkTable;
  readonly purposes: LinkPurposes;
  readonly table: MembershipTable;
  readonly views: MemberViews;
  readonly capabilities: MemberCapabilities;
  readonly rumors: RumorQueue<SentRecord>;
  readonly exchanges: Exchanges<MemberRecord>;
  readonly detector: Detector;
  readonly refutation: Refutation;
  readonly newcomers: Newcomers;
  readonly updates: Updates;
  readonly schedule: SeedSchedule;
  readonly massJoin: MassJoin;
  readonly seeds: SeedDials;
  readonly dials: DialQueue;
  readonly former: FormerMembers;
  readonly neighbourLinks: NeighbourLinks;
  readonly addressConflict: AddressConflict;
  readonly clusterIds: ClusterIds;
  readonly uniqueId: () => number;
  readonly process: number;
  /** Former members were saved without their cluster's ids, as an earlier version did. */
  readonly isMemoryWithoutIds: boolean;
  readonly exchangePartner: ExchangePartner;
  readonly exchangeSchedule: ExchangeSchedule;
  readonly reconnects: Reconnects;
  readonly absence: Absence;
  readonly inquiries: LinkInquiries;
  readonly requestRates: RequestRates;
  effects: NodeEffect[] = [];
  now: number;
  /** When the next exchange of a period is due. */
  pingAtMs: number;
  readonly leaving: Leaving = new Leaving({
    tell: (addresses) => announceOverNewLinks(this, addresses, this.now),
    listed: () => this.table.neighbours(),
    onEnded: (end) => {
      // Pass on what we heard meanwhile, such as other leaves.
      this.updates.flush(this.now);
      this.effects.push({ type: "leave-ended", ...end });
    },
  });

  constructor(options: NodeOptions, now: number) {
    const { address, limits, random } = options;
    this.address = address;
    this.ownHost = parseAddress(address)?.host;
    this.cluster = options.cluster;
    this.limits = limits;
    this.random = random;
    this.timing = nativeTiming(options.timing, options.probeTimeoutMs);
    const { generation, wallMs = generation, systemMs = wallMs } = options;
    this.wallClock = new WallClock(wallMs, systemMs, options.timing.deadRetentionMs, now);
    this.observer = options.observer;
    this.legacyPeers = options.legacyPeers ?? (() => []);
    this.now = now;
    this.peerStatistics = new PeerStatistics(now);
    this.links = new LinkTable(address, limits.maxLinks);
    this.absence = new Absence(this, now);
    this.uniqueId = options.uniqueId;
    this.process = options.uniqueId();
    this.clusterIds = new ClusterIds(options.clusterIds ?? (options.base ? BASE_IDS : []));
    this.isMemoryWithoutIds =
      options.clusterIds === undefined && (options.formerMembers ?? []).length > 0;
    this.addressConflict = new AddressConflict(
      address,
      this.wallClock.wallMs(now),
      this.selfCorrection,
    );
    this.clockComparison = new ClockComparison(this);
    this.requestRates = new RequestRates(limits.maxRequestsPerSecond);
    this.rumors = new RumorQueue<SentRecord>(MEMBER_KIND, limits.maxMembers);
    this.schedule = new SeedSchedule(limits, options.timing, random);
    this.seeds = new SeedDials(this);
    this.massJoin = new MassJoin(this, now);
    this.dials = new DialQueue(limits, random, now);
    this.former = new FormerMembers(options.formerMembers ?? [], limits, now);
    this.purposes = new LinkPurposes(this);
    const info = withCapabilities(options.info, limits);
    const own = firstRecord(address, info, options.generation, options.version);
    this.table = new MembershipTable({
      own: options.base?.entries.get(address)?.record ?? own,
      limits,
      base: options.base,
      onChange: this.tableChanges.onChange.bind(this.tableChanges),
    });
    this.capabilities = new MemberCapabilities(this.table, this.links);
    this.views = new MemberViews(this.table, this.peerStatistics);
    this.exchanges = new Exchanges(this, now);
    this.detector = new Detector(this);
    this.refutation = new Refutation(this);
    this.newcomers = new Newcomers(this);
    this.updates = new Updates(this);
    this.neighbourLinks = new NeighbourLinks(this, now);
    this.exchangePartner = new ExchangePartner(this.table, this.probes, this.massJoin);
    this.inquiries = new LinkInquiries(this, now);
    this.prober = new Prober(this);
    // A random phase, so that peers started together do not act together for ever.
    this.pingAtMs = now + random() * this.timing.pingPeriodMs;
    this.exchangeSchedule = new ExchangeSchedule(this, now);
    this.reconnects = new Reconnects(this, now);
  }

  // Operations that several parts use. They are bound, so that a part can destructure them.

  readonly emit = (effect: NodeEffect): void => void this.effects.push(effect);
  readonly send: LinkControl["send"] = this.control.send.bind(this.control);
  readonly linkTo: LinkControl["linkTo"] = this.control.linkTo.bind(this.control);
  readonly tellEntry: Updates["tellEntry"] = (link, entry) => this.updates.tellEntry(link, entry);
  readonly isAlone = (): boolean => this.view.liveCount === 1;

  /** Probes a member at once, even if a dial has just failed. */
  readonly probe = (address: string, now: number): void => {
    this.neighbourLinks.forgetFailure(address);
    this.prober.probe(address, false, now);
  };

  /** Queues a dial of an address where a member may be. */
  readonly suggestDial = (address: string, now: number): void => {
    if (address === this.address || this.view.lists(address)) return;
    this.dials.suggest(address, now);
  };

  readonly hasAnswered = (address: string): boolean =>
    this.view.lists(address) && this.peerStatistics.of(address).roundTripMs !== undefined;

  event(event: MemberEvent): void {
    this.emit({ type: "event", event });
  }

  // For the seeds, which the legacy core dials in its own way.

  isKnown(address: string): boolean {
    return this.links.readyTo(address) !== undefined || this.view.lists(address);
  }

  hasYielded(): boolean {
    return this.addressConflict.hasYielded;
  }

  dialSeed(address: string, seed: string, now: number): void {
    this.control.open(address, { type: "seed", seed }, true, now);
  }
}
