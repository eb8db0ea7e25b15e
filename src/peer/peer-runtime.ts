// What runs behind a `Peer`: the engine, all that is built on it, and how they begin and end together.

import { Callbacks, kept } from "../base/callbacks.js";
import { CAPABILITIES } from "../base/core/capabilities.js";
import type { PeerInfo } from "../base/core/record.js";
import { PeerState } from "../maps/peer-state.js";
import { beginningOf } from "../membership/core/discovery/snapshot.js";
import type { MemberEvent } from "../membership/core/table/member.js";
import { newMessagesDriver } from "../mesh/messages-driver.js";
import { AnyRequests } from "../requests/any-request.js";
import { Requests } from "../requests/requests.js";
import { CallReports } from "../routing/call-reports.js";
import { weightOf } from "../routing/core/owner-candidates.js";
import { Ownership } from "../routing/ownership.js";
import { ShardGroups } from "../shards/shard-groups.js";
import { PeerTopics } from "../topics/peer-topics.js";
import type { EngineApi } from "./engine/engine.js";
import type { EngineListener } from "./engine/engine-setup.js";
import type { PeerStats } from "./engine/stats.js";
import { EventReaders } from "./members/event-queue.js";
import { LinkInquiryWaiters } from "./members/link-inquiry-waiters.js";
import { ListWatchers } from "./members/list-watchers.js";
import { MemberList } from "./members/member-list.js";
import { UpdateAcks } from "./members/update-acks.js";
import type { PeerSetup } from "./network/peer-setup.js";
import { advertisedAddress } from "./options/advertised-address.js";
import { checkInfo } from "./options/info-validation.js";
import { whyNotJoined } from "./peer-health.js";
import { Readiness } from "./readiness.js";
import { Seeds } from "./seeds.js";
import { serveSelfReport } from "./self-report.js";
import { NO_SNAPSHOTS } from "./storage/snapshot-saving.js";

/** The runtime of one peer. */
export class PeerRuntime {
  readonly setup: PeerSetup;
  readonly callbacks: Callbacks;
  readonly engine: EngineApi;
  readonly events: EventReaders;
  readonly callReports: CallReports;
  readonly linkRequests: LinkInquiryWaiters;
  readonly members: MemberList;
  readonly ownership: Ownership;
  readonly readiness: Readiness;
  readonly requests: Requests;
  readonly anyRequests: AnyRequests;
  readonly seeds: Seeds;
  readonly shards: ShardGroups;
  readonly state: PeerState;
  readonly updateAcks: UpdateAcks;
  readonly topics: PeerTopics;
  readonly watchers: ListWatchers;
  readonly #shutdown = new AbortController();
  #info: PeerInfo;
  /** A peer that the others do not list names no owners, because they have taken over its keys. */
  #isListed = true;
  #isDraining = false;
  #onLeaveEnded: () => void = () => {};
  #handingOver: Promise<void> | undefined;
  #leaving: Promise<void> | undefined;
  #stopping: Promise<void> | undefined;

  constructor(setup: PeerSetup) {
    const { options, environment } = setup;
    const { limits } = options;
    const address = advertisedAddress(options, setup.port);
    this.setup = setup;
    this.#info = options.info;
    this.callbacks = setup.callbacks ?? new Callbacks();
    this.events = new EventReaders(limits.maxQueuedEvents, environment.wallClockMs);
    this.readiness = this.#newReadiness(address);
    this.callReports = new CallReports({
      address,
      environment,
      isLive: (member) => this.members.live().has(member),
      write: (entries) => this.readiness.setReports(entries),
    });
    this.requests = new Requests({
      limits,
      logger: options.logger,
      refusalOf: (claim) => this.ownership.refusalOf(address, claim),
      isSeeking: () => this.#isSeeking,
    });
    this.engine = this.#newEngine(address);
    this.requests.begin(this.engine.messages);
    this.topics = this.#newTopics();
    this.seeds = new Seeds(this.engine, limits.maxSeeds, environment);
    this.members = new MemberList(this.engine, this.callReports, () => this.checkWake());
    this.linkRequests = new LinkInquiryWaiters(this.engine, this.members);
    const members = () => this.members.live();
    this.ownership = new Ownership({
      members,
      mayOwn: (member) => this.engine.mayOwn(member),
      capabilitiesOf: (member) => this.engine.capabilitiesOf(member),
      isJoining: () =>
        this.#hasGone || this.readiness.isJoining || !this.#isListed || this.#isSeeking,
      minMembers: options.minMembers,
    });
    this.shards = this.#newShards(address);
    this.state = this.#newState();
    this.watchers = new ListWatchers({ members, ownership: this.ownership, environment });
    this.anyRequests = new AnyRequests({
      address,
      environment,
      requests: this.requests,
      members: (where) => this.members.live(where),
      loadOf: (member) => this.engine.messages?.core.requests.loadOf(member) ?? 0,
      isSeeking: () => this.#isSeeking,
      capabilitiesOf: (member) => this.engine.capabilitiesOf(member),
      waitFor: (isReached, wait) => this.watchers.waitFor(isReached, wait),
      recheck: () => this.watchers.onChanged(),
    });
    this.updateAcks = new UpdateAcks({
      address,
      requests: this.requests,
      members,
      neighbours: () => this.engine.linkDetails().map((link) => link.address),
      versionOf: (member) => this.engine.detail(member)?.version ?? 0,
      isSeeking: () => this.#isSeeking,
      environment,
    });
  }

  /** Whether its seeds lead to other peers and it has met none yet. It must not take their keys for its own. */
  get #isSeeking(): boolean {
    return this.engine.listSize === 1 && this.seeds.leadToOthers && !this.members.hasMetOthers;
  }

  /** Starts the peer's activity. */
  begin(): void {
    const { options, keeper } = this.setup;
    options.logger.info({ address: this.engine.address, name: options.info.name }, "started");
    for (const seed of options.seeds) this.seeds.dial(seed);
    for (const source of options.seedSources)
      this.seeds.poll(source, this.setup, () => this.members.live());
    serveSelfReport(this);
    this.engine.start();
    keeper?.keep(() => this.engine.snapshot());
    this.readiness.begin();
  }

  /** Whether the peer is leaving or stopping, or has done so. */
  get isEnding(): boolean {
    return this.#leaving !== undefined || this.isStopping;
  }

  /** While a leave waits for requests, the others still count this peer as an owner, and its handlers need owners. */
  get #hasGone(): boolean {
    return this.isStopping || (this.isEnding && !this.#isDraining);
  }

  get isStopping(): boolean {
    return this.#stopping !== undefined;
  }

  /** The info as the application wrote it, without the reserved keys that others also get. */
  get info(): PeerInfo {
    return this.#info;
  }

  setInfo(info: PeerInfo): void {
    const checked = checkInfo(info, this.setup.options.limits);
    this.setup.observer?.onInfoWritten(checked);
    this.#info = checked;
    this.#tellInfo();
  }

  /** Call on each read by the application, which may be the first event since a wake-up was lost. */
  checkWake(): void {
    this.engine.checkWake();
    this.readiness.checkWake();
    this.callReports.checkWake();
  }

  /** The figures of the engine and of all other parts. */
  stats(): PeerStats {
    const { keeper, network } = this.setup;
    const stats = this.engine.stats(this.engine.messages?.core.sizes);
    const { queues: shared, ...ofNetwork } = network.figures();
    return {
      ...stats,
      ...ofNetwork,
      ...this.requests.figures,
      ...(keeper?.figures ?? NO_SNAPSHOTS),
      queues: { ...stats.queues, ...shared, events: this.events.fill },
      callsReported: { ...this.callReports.counts },
      ...this.ownership.figures,
      ...this.shards.figures,
      ...this.state.figures,
      eventsDropped: this.events.dropped,
      callbacksFailed: this.callbacks.failed,
    };
  }

  /** Aborted when a leave or a graceful shutdown begins. */
  get shutdown(): AbortSignal {
    return this.#shutdown.signal;
  }

  /** Lets gRPC health watchers know before any work is refused. */
  announceShutdown(): void {
    if (this.isStopping || this.shutdown.aborted) return;
    this.#shutdown.abort();
    this.setup.network.announceShutdown?.();
  }

  /** Tells the others that this peer is leaving, then stops. */
  leave(): Promise<void> {
    this.announceShutdown();
    // The peer keeps running during the hand-over, because handlers and `close` may use it.
    if (!this.isEnding && this.shards.isInUse) {
      this.#handingOver ??= kept(this.shards.leave().then(() => this.#beginLeaving()));
    }
    return this.#handingOver ?? this.#beginLeaving();
  }

  #beginLeaving(): Promise<void> {
    this.#leaving ??= kept(this.#leave());
    this.#onOwnersChanged();
    return this.#leaving;
  }

  /** Resolves when nothing is left behind. */
  stop(): Promise<void> {
    this.#stopping ??= kept(this.#stop());
    this.#onOwnersChanged();
    return this.#stopping;
  }

  #newTopics(): PeerTopics {
    const { options, environment, beginning } = this.setup;
    return new PeerTopics({
      limits: options.limits,
      environment,
      logger: options.logger,
      driver: this.engine.messages,
      isSeeking: () => this.#isSeeking,
      leadsToOthers: () => this.seeds.leadToOthers,
      hasFormerMembers: (beginning?.formerMembers.length ?? 0) > 0,
      listenAddress: options.address,
      agreements: () => this.engine.agreements,
      unsupported: () =>
        [...this.members.live().keys()].filter(
          (member) => (this.engine.capabilitiesOf(member) & CAPABILITIES.topicBatches) === 0,
        ),
    });
  }

  #newState(): PeerState {
    const { options, environment, beginning, mapFile: file } = this.setup;
    const { requests, readiness, seeds } = this;
    return new PeerState({
      ...{ limits: options.limits, logger: options.logger, environment, requests, file },
      driver: this.engine.messages,
      hasFormerMembers: (beginning?.formerMembers.length ?? 0) > 0,
      // Not `#isSeeking`: a worker's list may be ahead of what the maps know.
      isSeeking: () => seeds.leadToOthers && !this.members.hasMetOthers,
      hasAgreed: () => {
        if (!readiness.hasAgreed) readiness.needAgreement();
        // A leaving peer no longer looks for agreement, and its handlers may still write.
        return readiness.hasAgreed || (this.isEnding && !this.#isSeeking);
      },
      seedFaults: () => seeds.faults,
    });
  }

  #newShards(address: string): ShardGroups {
    const { options, environment } = this.setup;
    const { callbacks, requests, readiness } = this;
    return new ShardGroups({
      address,
      environment,
      options,
      callbacks,
      requests,
      driver: this.engine.messages,
      onFirstHost: () => readiness.needAgreement(),
      standing: () => ({
        isJoined: readiness.hasAgreed,
        mayTakeOver: this.#isListed && this.ownership.hasMinMembers,
        id: options.ownerId,
        weight: readiness.isTakingWork ? weightOf(this) : 0,
      }),
    });
  }

  #newReadiness(address: string): Readiness {
    const { options, environment, cordonFile } = this.setup;
    return new Readiness({
      environment,
      mode: options.ready,
      health: options.health,
      ownsKeys: options.ownsKeys,
      ownerId: options.ownerId,
      isTelling: options.failureDetection !== "immediate",
      cordonFile,
      whyNotJoined: () => whyNotJoined(this),
      seedFaults: () => this.seeds.faults,
      agreements: () => this.engine.agreements,
      joiningBefore: () => {
        const joining = [...this.members.live("joining").keys()];
        return joining.filter((each) => each < address).length;
      },
      onChanged: () => this.#tellInfo(),
      onAgreed: () => this.#onOwnersChanged(),
    });
  }

  #newEngine(address: string): EngineApi {
    const { options, environment, beginning } = this.setup;
    const parts = {
      environment,
      options: { ...options, info: this.readiness.addedTo(options.info) },
      address,
      beginning: beginning ?? beginningOf(undefined, environment.wallClockMs()),
      listener: this.#engineListener(),
    };
    return this.setup.network.newEngine(parts, (base) =>
      newMessagesDriver(base, parts, this.requests),
    );
  }

  #engineListener(): EngineListener {
    return {
      onCoreChanged: () => {
        this.members.onChanged();
        this.updateAcks.onCoreChanged();
        this.#checkListed();
        this.readiness.checkWake();
      },
      onMemberEvent: (event) => this.#onMemberEvent(event),
      onSeedOutcome: (outcome) => this.seeds.onOutcome(outcome),
      onLeaveEnded: () => this.#onLeaveEnded(),
      onLinkInquiryEnded: (end) => this.linkRequests.onEnded(end),
    };
  }

  #onMemberEvent(event: MemberEvent): void {
    this.setup.observer?.onMemberEvent(event);
    this.setup.keeper?.onChange();
    if (event.type === "member-joined") this.readiness.onMemberJoined();
    this.members.onEvent(event);
    const judgedAnew = this.callReports.onMemberEvent(event);
    this.#onOwnersChanged();
    this.#tellReaders(event);
    if (judgedAnew.length > 0) this.#onDegradedChanged(judgedAnew);
  }

  #tellReaders(event: MemberEvent): void {
    const member = this.callReports.judged(event.member);
    this.events.onEvent(member === event.member ? event : { ...event, member });
  }

  /** Readers hear of it after the events that the engine still holds: one of those may be that the member joined. */
  #onDegradedChanged(addresses: readonly string[]): void {
    this.members.onChanged();
    void Promise.resolve().then(() => {
      const members = this.members.live();
      for (const member of addresses.flatMap((address) => members.get(address) ?? [])) {
        this.events.onEvent({ type: "member-updated", member });
      }
    });
  }

  #checkListed(): void {
    const isListed = this.engine.whyUnlisted === undefined;
    if (isListed === this.#isListed) return;
    this.#isListed = isListed;
    this.#onOwnersChanged();
  }

  /** The owners may have changed, or this peer has started or stopped naming them. */
  #onOwnersChanged(): void {
    this.ownership.onChanged();
    this.watchers.onChanged();
    this.shards.onStandingChanged();
  }

  #tellInfo(): void {
    this.engine.updateInfo(this.readiness.addedTo(this.#info));
  }

  async #leave(): Promise<void> {
    if (!this.isStopping) {
      const ended = new Promise<void>((resolve) => {
        this.#onLeaveEnded = resolve;
      });
      this.callReports.stop();
      this.#isDraining = true;
      // Handlers that are still running may publish.
      this.requests.drain(this.setup.options.timing.leaveTimeoutMs, () => {
        this.#isDraining = false;
        this.#onOwnersChanged();
        this.topics.onLeave();
        this.state.handOver(this.setup.options.timing.leaveTimeoutMs / 2, () =>
          this.engine.leave(),
        );
      });
      await ended;
    }
    await this.stop();
  }

  async #stop(): Promise<void> {
    const { options, network, keeper, cordonFile, mapFile } = this.setup;
    const snapshotKept = keeper?.close(Promise.all([cordonFile?.settled(), mapFile?.close()]));
    this.state.stop();
    this.shards.stop();
    this.requests.stop();
    this.topics.stop();
    this.readiness.stop();
    this.callReports.stop();
    this.watchers.stop();
    this.updateAcks.stop();
    this.engine.stop();
    this.#onLeaveEnded();
    this.seeds.stop();
    this.linkRequests.stop();
    await network.close();
    await snapshotKept;
    mapFile?.giveUp();
    this.events.close();
    options.logger.info({ address: this.engine.address }, "stopped");
    options.logger.tellRepeats?.();
  }
}
