// The parts of a node, and how each reaches the others.

import { parseAddress } from "./base/address.js";
import { NodeCounters } from "./base/counters.js";
import { type NativeTiming, nativeTiming, provingMs } from "./base/detection-timing.js";
import type { Limits } from "./base/limits.js";
import { RequestRates } from "./base/link-request-rates.js";
import { type Random, randomIndex } from "./base/random.js";
import { RejectionCounter } from "./base/rejection.js";
import { Detector } from "./detection/detector.js";
import { ExchangePartner } from "./detection/exchange-partner.js";
import { LocalHealth } from "./detection/local-health.js";
import { Absence } from "./detection/long-absence.js";
import { Probes } from "./detection/pending-probes.js";
import { Prober } from "./detection/prober.js";
import { ClusterIds } from "./discovery/cluster-ids.js";
import { DialQueue } from "./discovery/dial-queue.js";
import { FormerMembers } from "./discovery/former-members.js";
import { SeedDials } from "./discovery/seed-dials.js";
import { SeedSchedule } from "./discovery/seed-schedule.js";
import type { Frame } from "./links/frames.js";
import { Handshake } from "./links/handshake.js";
import { LinkControl } from "./links/link-control.js";
import { LinkInquiries } from "./links/link-inquiries.js";
import { LinkPurposes } from "./links/link-purposes.js";
import { isHung, type LinkState, LinkTable } from "./links/link-table.js";
import { NeighbourLinks } from "./links/neighbour-links.js";
import { History } from "./membership/history.js";
import type { MemberEvent } from "./membership/member.js";
import { MemberEvents } from "./membership/member-events.js";
import type { MemberRecord } from "./membership/member-record.js";
import { MemberViews } from "./membership/member-views.js";
import { MembershipTable } from "./membership/membership-table.js";
import { firstRecord, risenAbove } from "./membership/own-member.js";
import { PeerStatistics } from "./membership/peer-statistics.js";
import { TableChanges } from "./membership/table-changes.js";
import type { LinkInquiryEnded, NodeEffect } from "./node-messages.js";
import type { NativeObserver, NodeOptions } from "./node-options.js";
import { NodeView } from "./node-view.js";
import { Exchanges } from "./replication/exchanges.js";
import { RumorQueue } from "./replication/rumor-queue.js";
import { AddressConflict } from "./self/address-conflict.js";
import { ClockComparison } from "./self/clock-comparison.js";
import { Leaving } from "./self/leaving.js";
import { type ClaimKind, Refutation } from "./self/refutation.js";
import { type Refused, SelfCorrection } from "./self/self-correction.js";
import { WallClock } from "./self/wall-clock.js";
import { Warnings } from "./self/warnings.js";
import { Newcomers } from "./updates/newcomers.js";
import { Updates } from "./updates/updates.js";

/** Those that begin as members of one base are of one cluster. */
const BASE_IDS: readonly number[] = [1];

/** All parts of one node. Each is given what it needs of the others. */
export class NodeParts {
  readonly view = new NodeView(this);
  readonly control = new LinkControl(this);
  readonly handshake = new Handshake(this);
  readonly selfCorrection = new SelfCorrection(this);
  readonly tableChanges = new TableChanges(this);
  readonly counters = new NodeCounters();
  readonly address: string;
  readonly cluster: string;
  readonly limits: Limits;
  readonly timing: NativeTiming;
  readonly random: Random;
  readonly wallClock: WallClock;
  readonly clockComparison: ClockComparison;
  readonly originals: () => readonly string[];
  readonly observer: NativeObserver | undefined;
  readonly rejections = new RejectionCounter();
  readonly memberEvents = new MemberEvents((event) => this.event(event));
  readonly history = new History((address, step) => {
    this.observer?.onHistoryStep?.(address, step);
    this.memberEvents.onStep(address, step, this.table);
  });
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
  readonly rumors: RumorQueue;
  readonly exchanges: Exchanges;
  readonly detector: Detector;
  readonly refutation: Refutation;
  readonly newcomers: Newcomers;
  readonly updates: Updates;
  readonly seeds: SeedDials;
  readonly dials: DialQueue;
  readonly former: FormerMembers;
  readonly neighbourLinks: NeighbourLinks;
  readonly addressConflict: AddressConflict;
  readonly clusterIds: ClusterIds;
  readonly uniqueId: () => number;
  readonly process: number;
  /** Members are remembered, and not of which cluster: a version before this one kept them. */
  readonly isMemoryWithoutIds: boolean;
  readonly exchangePartner: ExchangePartner;
  readonly absence: Absence;
  readonly inquiries: LinkInquiries;
  readonly requestRates: RequestRates;
  /** Reasons of the declarations that are being taken in. */
  verdictReason = "";
  effects: NodeEffect[] = [];
  now: number;
  /** When the next exchange of a period is due. */
  pingAtMs: number;
  readonly leaving = new Leaving({
    tell: (addresses) => this.selfCorrection.tellOfLeaving(addresses),
    listed: () => this.table.neighbours(),
    onEnded: (end) => {
      // What was heard meanwhile, as of others that leave too, is for us to pass on.
      this.updates.flush(this.now);
      this.effects.push({ type: "leave-ended", ...end });
    },
  });

  constructor(options: NodeOptions, now: number) {
    const { address, limits, random } = options;
    this.address = address;
    this.cluster = options.cluster;
    this.limits = limits;
    this.random = random;
    this.timing = nativeTiming(options.timing, options.probeTimeoutMs);
    const { generation, wallMs = generation, systemMs = wallMs } = options;
    this.wallClock = new WallClock(wallMs, systemMs, options.timing.deadRetentionMs, now);
    this.observer = options.observer;
    this.originals = options.originals ?? (() => []);
    this.now = now;
    this.peerStatistics = new PeerStatistics(now);
    this.links = new LinkTable(address, limits.maxLinks);
    this.absence = new Absence(this.#absenceContext(), now);
    this.uniqueId = options.uniqueId;
    this.process = options.uniqueId();
    this.clusterIds = new ClusterIds(options.clusterIds ?? (options.base ? BASE_IDS : []));
    this.isMemoryWithoutIds =
      options.clusterIds === undefined && (options.formerMembers ?? []).length > 0;
    this.addressConflict = new AddressConflict(this.#ownAddressContext());
    this.clockComparison = new ClockComparison(this.#clockWatchContext());
    this.requestRates = new RequestRates(limits.maxRequestsPerSecond);
    this.rumors = new RumorQueue(limits.maxMembers);
    const schedule = new SeedSchedule(limits, options.timing, random);
    this.seeds = new SeedDials(this.#seedsContext(schedule));
    this.dials = new DialQueue(limits, random, now);
    this.former = new FormerMembers(options.formerMembers ?? [], limits, now);
    this.purposes = new LinkPurposes(this.#purposesContext());
    const own = firstRecord(address, options.info, options.generation, options.version);
    this.table = new MembershipTable({
      own: options.base?.entries.get(address)?.record ?? own,
      limits,
      base: options.base,
      onChange: (change) => this.tableChanges.onChange(change),
    });
    this.views = new MemberViews(this.table, this.peerStatistics);
    this.exchanges = new Exchanges(this.#exchangeContext(), now);
    this.detector = new Detector(this.#detectorContext());
    this.refutation = new Refutation(this.#refutationContext());
    this.newcomers = new Newcomers(this.#newcomersContext());
    this.updates = new Updates(this.#updatesContext());
    this.neighbourLinks = new NeighbourLinks(this.#neighbourLinksContext(), now);
    this.exchangePartner = new ExchangePartner(this.table, this.probes);
    this.inquiries = new LinkInquiries(this.#inquiriesContext(), now);
    this.prober = new Prober(this.#probingContext());
    // A random phase, so that peers started together do not act together for ever.
    this.pingAtMs = now + random() * this.timing.pingPeriodMs;
  }

  /** Asks whether anybody is at the other end of our link to that member, if there is one. */
  probeLinkTo(address: string): void {
    const link = this.links.readyTo(address);
    if (link !== undefined) this.prober.probeOver(link, address, false, this.now);
  }

  /** Someone may be at that address. */
  suggestDial(address: string, now: number): void {
    if (address === this.address || this.view.lists(address)) return;
    this.dials.suggest(address, now);
  }

  /** True for a member that was declared failed, or left. */
  #isDead(address: string): boolean {
    const record = this.table.get(address)?.record;
    return record !== undefined && record.status !== "live";
  }

  #seedsContext(seeds: SeedSchedule) {
    return {
      address: this.address,
      limits: this.limits,
      seeds,
      isKnown: (address: string) =>
        this.links.readyTo(address) !== undefined || this.view.lists(address),
      isAlone: () => this.view.liveCount === 1,
      hasYielded: () => this.addressConflict.hasYielded,
      open: (address: string, seed: string, now: number): void => {
        this.control.open(address, { type: "seed", seed }, true, now);
      },
      onEffect: (effect: NodeEffect) => void this.effects.push(effect),
    };
  }

  #absenceContext() {
    return {
      links: this.links,
      probes: this.probes,
      timing: this.timing,
      isDead: (address: string) => this.#isDead(address),
      probe: (link: LinkState, now: number): void => {
        if (link.address !== undefined) this.prober.probeOver(link, link.address, false, now);
      },
    };
  }

  #exchangeContext() {
    return {
      isOutOfDate: (now: number) => this.view.isOutOfDate(now),
      table: this.table,
      counters: this.counters,
      random: this.random,
      limits: this.limits,
      send: (link: LinkState, frame: Frame) => this.control.send(link, frame),
      onRecord: (record: MemberRecord, link: LinkState, now: number) =>
        this.updates.onExchanged(record, link, now),
      onBusy: (addresses: readonly string[], now: number) => this.#onBusy(addresses, now),
    };
  }

  /** One of those that were named has more time. */
  #onBusy(addresses: readonly string[], now: number): void {
    const usable = addresses.filter((address) => parseAddress(address) !== undefined);
    const address = usable[randomIndex(usable.length, this.random)];
    if (address !== undefined) this.suggestDial(address, now);
  }

  #newcomersContext() {
    return {
      table: this.table,
      links: this.links,
      rejections: this.rejections,
      limits: this.limits,
      provingMs: provingMs(this.timing),
      pingPeriodMs: this.timing.pingPeriodMs,
      dial: (address: string, generation: number, now: number) => {
        // A link to the process before it tells nothing of this one.
        this.control.closeBefore(address, generation);
        this.dials.endRest(address, now);
        this.suggestDial(address, now);
      },
      giveUp: (address: string) => this.dials.giveUp(address),
      tellEntry: (...told: Parameters<Updates["tellEntry"]>) => this.updates.tellEntry(...told),
    };
  }

  #updatesContext() {
    return {
      table: this.table,
      newcomers: this.newcomers,
      rumors: this.rumors,
      links: this.links,
      wallClock: this.wallClock,
      history: this.history,
      counters: this.counters,
      rejections: this.rejections,
      limits: this.limits,
      send: (link: LinkState, frame: Frame) => this.control.send(link, frame),
      askForWhole: (link: LinkState, from: string, now: number) =>
        this.prober.compareOver(link, from, now),
      graceMs: 2 * this.timing.probeTimeoutMs,
      onOwnAddress: (record: MemberRecord, from: string, now: number) => {
        this.selfCorrection.warnOfFuture(record, from, now);
        this.selfCorrection.riseAboveFormer(record, now);
      },
      onSaidOfSelf: (record: MemberRecord, claimKind: ClaimKind, from: string, now: number) => {
        if (this.view.isLeaving) return;
        // Who lives otherwise than we do, or began later, is another at our address, or a boot with a wrong clock.
        const isLater = record.generation > this.table.own.generation;
        const isOther = (record.status === "live" || isLater) && !this.refutation.isDeclaredFailed;
        const isOutdone = isOther && risenAbove(this.table.own, record) !== undefined;
        if (isOutdone) this.addressConflict.onOutdone(record, now);
        else if (record.status === "live" && claimKind === "reported")
          this.updates.confirmOwn(from);
        else this.refutation.onClaim(record, claimKind, from, now);
      },
      onRefused: (...refused: Refused) => this.selfCorrection.onRefused(...refused),
      isAnswering: (address: string) => {
        const link = this.links.readyTo(address);
        if (link === undefined || isHung(link) || !this.detector.isTrusted(address)) return false;
        const isRecent = this.now - link.heardAtMs < 2 * this.timing.pingPeriodMs;
        return isRecent || this.table.neighbours().has(address);
      },
      roundTripMs: (address: string) => this.peerStatistics.of(address).roundTripMs,
      setVerdictReason: (reason: string) => {
        this.verdictReason = reason;
      },
    };
  }

  #clockWatchContext() {
    return {
      ownHost: parseAddress(this.address)?.host,
      wallClock: this.wallClock,
      links: this.links,
      pingPeriodMs: this.timing.pingPeriodMs,
      isAlone: () => this.view.liveCount === 1,
      onChanged: (now: number) => this.selfCorrection.onClockChanged(now),
      dialOthers: (count: number, now: number) => this.selfCorrection.dialForClocks(count, now),
      onDoubt: (leadMs: number | undefined, now: number) =>
        this.selfCorrection.onClocksCompared(leadMs, now),
    };
  }

  #inquiriesContext() {
    return {
      table: this.table,
      links: this.links,
      peerStatistics: this.peerStatistics,
      rejections: this.rejections,
      nextSeq: () => this.probes.nextSeq(),
      linkTo: (address: string, now: number) => this.control.linkTo(address, now),
      send: (link: LinkState, frame: Frame) => this.control.send(link, frame),
      close: (link: LinkState, reason: string) => this.control.close(link, reason),
      onEnded: (end: LinkInquiryEnded) => void this.effects.push(end),
    };
  }

  #purposesContext() {
    return {
      seeds: this.seeds,
      dials: this.dials,
      isKnown: (address: string) => this.view.remembers(address) || this.former.has(address),
      onNoAnswer: (now: number) => this.addressConflict.onNoAnswer(now),
      onEffect: (effect: NodeEffect) => void this.effects.push(effect),
    };
  }

  #probingContext() {
    return {
      table: this.table,
      links: this.links,
      probes: this.probes,
      exchanges: this.exchanges,
      health: this.health,
      counters: this.counters,
      contacts: this.exchangePartner,
      peerStatistics: this.peerStatistics,
      detector: this.detector,
      refutation: this.refutation,
      newcomers: this.newcomers,
      neighbourLinks: this.neighbourLinks,
      timing: this.timing,
      linkTo: (address: string, now: number) => this.control.linkTo(address, now),
      send: (link: LinkState, frame: Frame) => this.control.send(link, frame),
      closeFormer: (link: LinkState) => this.control.close(link, "its process has ended"),
    };
  }

  #neighbourLinksContext() {
    return {
      table: this.table,
      links: this.links,
      wallClock: this.wallClock,
      random: this.random,
      maxFailures: this.limits.maxLinks,
      open: (address: string, now: number) =>
        void this.control.open(address, { type: "other" }, true, now),
    };
  }

  #ownAddressContext() {
    return {
      address: this.address,
      startedAt: this.wallClock.wallMs(this.now),
      dial: (now: number) =>
        void this.control.open(this.address, { type: "own-address" }, false, now),
      rise: (claim: MemberRecord, now: number): void => {
        const risen = risenAbove(this.table.own, claim);
        if (risen !== undefined) this.updates.tell(risen, now);
      },
      onYield: (now: number) => this.selfCorrection.onYield(now),
      onResume: (now: number) => this.selfCorrection.onResume(now),
      onConflict: (message: string, now: number) =>
        // Who keeps still looks again, and so renews it at both ends for as long as both run.
        this.warnings.raise("address-taken", "", message, now),
    };
  }

  #refutationContext() {
    return {
      table: this.table,
      history: this.history,
      counters: this.counters,
      hasAnswered: (address: string) =>
        this.view.lists(address) && this.peerStatistics.of(address).roundTripMs !== undefined,
      probe: (address: string, now: number) => this.prober.probe(address, false, now),
      setOwn: (record: MemberRecord, now: number) => this.updates.tell(record, now),
    };
  }

  #detectorContext() {
    return {
      table: this.table,
      probes: this.probes,
      health: this.health,
      history: this.history,
      counters: this.counters,
      timing: this.timing,
      random: this.random,
      linkTo: (address: string, now: number) => this.control.linkTo(address, now),
      send: (link: LinkState, frame: Frame) => {
        link.usedAtMs = this.now;
        this.control.send(link, frame);
      },
      answerOn: (linkId: number, frame: Frame) => {
        const link = this.links.get(linkId);
        if (link !== undefined) this.control.send(link, frame);
      },
      tellEntry: (...told: Parameters<Updates["tellEntry"]>) => this.updates.tellEntry(...told),
      leftLately: (address: string) => this.newcomers.leftLately(address),
      probe: (address: string, now: number) => {
        this.neighbourLinks.forgetFailure(address);
        this.prober.probe(address, false, now);
      },
      probeAfresh: (address: string, now: number) => {
        const link = this.control.openBeside(address, now);
        if (link !== undefined) this.prober.probeOver(link, address, false, now);
      },
      probePort: (address: string) => {
        this.effects.push({ type: "port-probe", address, timeoutMs: this.timing.probeTimeoutMs });
      },
      declareFailed: (address: string, reason: string, isAgreed: boolean, now: number) =>
        this.tableChanges.declareFailed(address, reason, isAgreed, now),
      linked: () => this.links.readyAddresses(),
      isDeclaredFailed: () => this.refutation.isDeclaredFailed,
      setOutOfReach: (address: string) => {
        this.verdictReason = "we hear from nobody";
        this.table.setUnreachable(address, true);
      },
    };
  }

  event(event: MemberEvent): void {
    this.effects.push({ type: "event", event });
  }
}
