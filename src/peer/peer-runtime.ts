// The implementation behind a `Peer`. It constructs the membership engine, and coordinates its start, leave and stop
// with those of the features.

import { Callbacks, kept } from "../base/callbacks.js";
import type { PeerInfo } from "../base/core/members/record.js";
import { ValuesContext } from "../base/values/state-values.js";
import { initialStateOf } from "../membership/core/discovery/snapshot.js";
import type { MemberEvent } from "../membership/core/table/member.js";
import { shownEvent } from "../membership/core/table/one-off.js";
import type { EngineListener } from "../membership/driver/driver.js";
import { Join } from "../mesh/core/join.js";
import type { Feature, FeatureSet, LeaveStage } from "../mesh/feature.js";
import { LEGACY_BASE } from "../mesh/legacy-base.js";
import type { MeshBase } from "../mesh/mesh.js";
import { Mesh } from "../mesh/mesh.js";
import { CallReports } from "../routing/call-reports.js";
import { BLOCKED_REASON, DEFAULT_NOTICE_MS } from "../routing/core/working-members.js";
import { Ownership } from "../routing/ownership.js";
import { SetupChecks } from "./checks/setup-checks.js";
import type { EngineApi } from "./engine/engine.js";
import { type PeerStats, unbuiltStats } from "./engine/stats.js";
import { EventLoopWatch } from "./event-loop-watch.js";
import { joinFactsOf } from "./join-facts.js";
import { EventReaders } from "./members/event-queue.js";
import { GoingAlone } from "./members/going-alone.js";
import { LinkInquiryWaiters } from "./members/link-inquiry-waiters.js";
import { ListWatchers } from "./members/list-watchers.js";
import { MemberList } from "./members/member-list.js";
import { Seeds } from "./members/seeds.js";
import { whyNotJoined } from "./network/peer-health.js";
import { hasFixedPort, hasFormerMembers, type PeerSetup } from "./network/peer-setup.js";
import { advertisedAddress } from "./options/advertised-address.js";
import { checkInfo } from "./options/info-validation.js";
import { Readiness } from "./readiness.js";
import type { RedisFigures } from "./redis-figures.js";
import { StartWarning } from "./start-warning.js";
import { NO_SNAPSHOTS } from "./storage/snapshot-saving.js";
import { isAloneOnFixedHost } from "./successors.js";

const LEAVE_STAGES: readonly LeaveStage[] = ["handOver", "finish", "flush", "depart"];

/**
 * Resolves when an adapter's work has ended. At `deadline` it aborts the work, and logs a warning that advises `cure`.
 */
export type AdapterDrain = (deadline: AbortSignal, cure: string) => Promise<void>;

/** Only the public classes name `Features`. All other code sees a `FeatureSet`. */
export class PeerRuntime<Features extends FeatureSet = FeatureSet> {
  readonly setup: PeerSetup;
  readonly callbacks: Callbacks;
  readonly engine: EngineApi;
  readonly mesh: Mesh;
  readonly join: Join;
  readonly features: Features;
  readonly events: EventReaders;
  readonly eventLoop: EventLoopWatch;
  readonly callReports: CallReports;
  readonly linkRequests: LinkInquiryWaiters;
  readonly members: MemberList;
  readonly ownership: Ownership;
  readonly readiness: Readiness;
  readonly seeds: Seeds;
  readonly watchers: ListWatchers;
  readonly checks: SetupChecks = new SetupChecks(this);
  /** Set by an agent that serves Redis's protocol. */
  redis: RedisFigures | undefined;
  /** How often `gossip run` has restarted its program after a failure. */
  programRestarts = 0;
  /** Callbacks that run when a shutdown, leave or stop begins, so that adapters can flush their buffered messages. */
  readonly beforeEnd = new Set<() => void>();
  /** The callbacks that a graceful shutdown awaits, so that adapters can finish their running work. */
  readonly drains = new Set<AdapterDrain>();
  readonly values: ValuesContext;
  readonly goingAlone: GoingAlone;
  /** Whether the application's modules may be hot-reloaded. */
  expectsReloads = false;
  readonly #startWarning: StartWarning = new StartWarning(this);
  /** When the first graceful shutdown began. A later one, as in a hook, counts its grace period from then too. */
  shutdownBeganAtMs: number | undefined;
  /** The `noticeMs` of the running shutdown. A cordon without a shutdown is given the default. */
  noticeMs = DEFAULT_NOTICE_MS;
  readonly #shutdown = new AbortController();
  /**
   * This peer's name and metadata as the application set them. The copy sent to other members also contains reserved
   * metadata keys.
   */
  info: PeerInfo;
  /**
   * False while the other members do not have this peer in their member lists. This peer then returns no owner for any
   * key, because the other members have taken over its keys.
   */
  isListed = true;
  /** False until all seeds and seed sources given in the peer's options have been added. */
  #areSeedsAdded = false;
  #leaveStage: LeaveStage | undefined;
  #onLeaveEnded: () => void = () => {};
  #leaving: Promise<void> | undefined;
  #stopping: Promise<void> | undefined;
  /** Called when the peer first offers to hold something that it must hand over. */
  onFirstShare = (): void => {};
  /** Called when the peer has stopped. */
  onStopped = (): void => {};

  constructor(setup: PeerSetup, newFeatures: (runtime: PeerRuntime) => Features) {
    const { options, environment } = setup;
    const { limits, isDev } = options;
    const address = advertisedAddress(options, setup.port);
    const members = () => this.members.live();
    this.setup = setup;
    this.info = options.info;
    this.values = new ValuesContext(options);
    this.callbacks = setup.callbacks ?? new Callbacks();
    this.events = new EventReaders(limits.maxQueuedEvents, environment.wallClockMs);
    this.eventLoop = new EventLoopWatch(environment, options.logger, address);
    this.join = this.#newJoin();
    this.readiness = this.#newReadiness(address);
    this.callReports = new CallReports({
      address,
      environment,
      isLive: (member) => members().has(member),
      write: (entries) => this.readiness.setReports(entries),
    });
    [this.engine, this.mesh] = this.#newEngine(address);
    this.mesh.add(this.join);
    const hasMemory = hasFormerMembers(this.setup) || setup.mapFile?.hasMaps === true;
    this.seeds = new Seeds(this.engine, limits.maxSeeds, environment, { hasMemory, isDev });
    this.members = new MemberList(this.engine, this.callReports, () => this.checkWake());
    this.goingAlone = new GoingAlone({
      options,
      environment,
      join: this.join,
      seeds: this.seeds,
      members: this.members,
      isJoining: () => !this.join.hasJoined() || this.readiness.isJoining,
      onGoneAlone: () => this.#onOwnersChanged(),
      wrongKeyCount: () => setup.network.figures().tlsRefused["wrong-key"],
    });
    this.linkRequests = new LinkInquiryWaiters(this.engine, this.members);
    this.ownership = new Ownership({
      members,
      mayOwn: (member) => this.engine.mayOwn(member),
      isJoining: () =>
        this.#hasGone || this.readiness.isJoining || !this.isListed || this.join.isSeeking,
      minMembers: options.minMembers,
    });
    this.watchers = new ListWatchers({ members, ownership: this.ownership, environment });
    this.features = newFeatures(this);
  }

  /**
   * Returns the peer's features (topics, requests, stores and so on), after checking that the peer can use them.
   *
   * @throws GossipError INVALID_OPTION if the peer uses the legacy protocol, which cannot carry their messages.
   */
  get usable(): Features {
    this.mesh.checkUsable();
    return this.features;
  }

  /**
   * Dials the seeds, and starts the membership engine, the saving of membership snapshots, and the readiness checks.
   */
  begin(): void {
    const { options, keeper } = this.setup;
    options.logger.info({ address: this.engine.address, name: options.info.name }, "started");
    for (const seed of options.seeds) this.seeds.dial(seed);
    for (const source of options.seedSources)
      this.seeds.poll(source, this.setup, () => this.members.live());
    this.#areSeedsAdded = true;
    this.engine.start();
    keeper?.keep(() => this.engine.snapshot());
    this.readiness.begin();
    this.checks.begin();
    this.#watchWait();
  }

  /**
   * Whether the peer is leaving or stopping, or has stopped. During the first stage of a leave (the hand-over), this is
   * still false, and the peer works as usual.
   */
  get isEnding(): boolean {
    return this.#leaveStage === "finish" || this.#hasGone;
  }

  /**
   * Whether the leave has reached its last stage, or the peer is stopping. Until then, the peer still answers lookups
   * of key owners. This matters while a leave waits for running requests: other members still regard this peer as an
   * owner, and its handlers may look up owners.
   */
  get #hasGone(): boolean {
    return this.#leaveStage === "flush" || this.#leaveStage === "depart" || this.isStopping;
  }

  get isStopping(): boolean {
    return this.#stopping !== undefined;
  }

  setInfo(info: PeerInfo): void {
    const checked = checkInfo(info, this.setup.options.limits);
    this.setup.observer?.onInfoWritten(checked);
    this.info = checked;
    this.#announceInfo();
  }

  /**
   * Reschedules overdue timers. Call this whenever the application reads the peer's state. If a timer has failed to
   * fire, such a read may be the first chance to notice it.
   */
  checkWake(): void {
    this.engine.checkWake();
    this.mesh.checkWake();
    this.readiness.checkWake();
    this.callReports.checkWake();
  }

  /** Collects the statistics of the engine and of all other components. */
  stats(): PeerStats {
    const { keeper, network, options } = this.setup;
    const stats = this.engine.stats();
    const ofNetwork = network.figures();
    const parts = [unbuiltStats(options.limits), ...this.#parts(this.features.built)];
    const queues = parts.map((part) => part.queues);
    const own = {
      ...(keeper?.figures ?? NO_SNAPSHOTS),
      queues: Object.assign({}, stats.queues, ...queues, ofNetwork.queues, {
        events: this.events.fill,
      }),
      callsReported: { ...this.callReports.counts },
      invalidStateReads: this.values.invalidReads,
      eventsDropped: this.events.dropped,
      callbacksFailed: this.callbacks.failed,
    };
    return Object.assign({}, stats, ofNetwork, ...parts.map((part) => part.figures), own);
  }

  /** Aborted when a leave or a graceful shutdown begins. */
  get shutdown(): AbortSignal {
    return this.#shutdown.signal;
  }

  /**
   * Announces that a shutdown has begun, before the peer starts to refuse work. This method flushes the adapters'
   * buffers, aborts the `shutdown` signal, and notifies the clients that watch the gRPC health check.
   */
  announceShutdown(): void {
    if (this.isStopping || this.shutdown.aborted) return;
    for (const send of this.beforeEnd) send();
    this.#shutdown.abort();
    this.setup.network.announceShutdown?.();
  }

  /** Whether a graceful shutdown has begun. A call of `leave()` alone does not count. */
  get isShuttingDown(): boolean {
    return this.shutdownBeganAtMs !== undefined;
  }

  /** Whether the peer has a seed, through which it can meet a later replica. */
  get hasSeeds(): boolean {
    const { seeds, seedSources } = this.setup.options;
    return seeds.length + seedSources.length + this.seeds.latest.length > 0;
  }

  /**
   * If no other holder of a store takes work, waits until a successor serves the keys, and then for `extraMs` more. A
   * later leave also waits for a successor. Returns how much of the extra time has passed.
   */
  async awaitSuccessor(over: AbortSignal, extraMs = 0): Promise<number> {
    // No successor can find a peer without seeds.
    if (this.setup.options.isDev || !this.hasSeeds) return 0;
    const terms = { over, extraMs, keepsDisk: () => isAloneOnFixedHost(this) };
    const waits = this.features.all().flatMap((feature) => feature.awaitSuccessor?.(terms) ?? []);
    return Math.max(0, ...(await Promise.all(waits)));
  }

  /**
   * Leaves the cluster: hands over work, waits for running requests, flushes messages, notifies the other members, and
   * then stops.
   */
  leave(): Promise<void> {
    this.announceShutdown();
    this.#leaving ??= kept(this.#leave());
    return this.#leaving;
  }

  /** Stops the peer. Resolves when all its timers, sockets and files are closed. */
  stop(): Promise<void> {
    for (const send of this.beforeEnd) send();
    this.#stopping ??= kept(this.#stop());
    this.#onOwnersChanged();
    return this.#stopping;
  }

  /** The peer's components, in the order in which they end. Even an unused feature must end, to refuse later work. */
  #parts(features = this.features.all()): Feature[] {
    const { readiness, callReports, ownership, watchers } = this;
    return [...features.toReversed(), readiness, callReports, ownership, watchers];
  }

  #watchWait(): void {
    this.#startWarning.watch();
    this.goingAlone.look();
  }

  #newJoin(): Join {
    const byPort = hasFixedPort(this.setup) ? "fixed-port" : undefined;
    const join = new Join(
      { later: (call) => this.mesh.context.later(call), run: (call) => this.mesh.run(call) },
      joinFactsOf(this, () => this.#areSeedsAdded),
      hasFormerMembers(this.setup) ? "saved-members" : byPort,
      this.setup.environment.now(),
    );
    join.observe(() => {
      this.#onOwnersChanged();
      if (this.#areSeedsAdded && !this.isStopping && join.isSeeking) this.#watchWait();
    });
    return join;
  }

  #newReadiness(address: string): Readiness {
    const { options, environment, cordonFile } = this.setup;
    return new Readiness({
      environment,
      mode: options.ready,
      isOneOff: options.isOneOff,
      health: options.health,
      ownsKeys: options.ownsKeys,
      ownerId: options.ownerId,
      canAnnounce: options.failureDetection !== "immediate",
      cordonFile,
      whyNotJoined: () => whyNotJoined(this),
      join: this.join,
      joiningBefore: () => {
        const joining = [...this.members.live("joining").keys()];
        return joining.filter((each) => each < address).length;
      },
      onChanged: () => this.#announceInfo(),
      onAgreed: () => this.#onOwnersChanged(),
      onWait: () => this.#startWarning.watch(),
    });
  }

  #newEngine(address: string): [EngineApi, Mesh] {
    const { options, environment, beginning } = this.setup;
    const parts = {
      environment,
      options: { ...options, info: this.readiness.addedTo(options.info) },
      address,
      beginning: beginning ?? initialStateOf(undefined, environment.wallClockMs()),
      listener: this.#engineListener(),
    };
    const newMesh = (base: MeshBase): Mesh => new Mesh(base, environment, options.limits);
    let mesh: Mesh | undefined;
    const engine = this.setup.network.newEngine(parts, (base) => {
      mesh = newMesh(base);
      return mesh;
    });
    return [engine, mesh ?? newMesh(LEGACY_BASE)];
  }

  #engineListener(): EngineListener {
    return {
      onCoreChanged: () => {
        this.members.onChanged();
        this.#checkListed();
        for (const feature of this.features.built) feature.onCoreChanged?.();
        this.readiness.checkWake();
      },
      onMemberEvent: (event) => this.#onMemberEvent(event),
      onStalled: (durationMs) => this.eventLoop.onLate(durationMs),
      onSeedOutcome: (outcome) => {
        this.seeds.onOutcome(outcome);
        this.goingAlone.onSeedOutcome();
        for (const feature of this.features.built) feature.onSeedOutcome?.();
      },
      onLeaveEnded: () => this.#onLeaveEnded(),
      onLinkInquiryEnded: (end) => this.linkRequests.onEnded(end),
    };
  }

  #onMemberEvent(event: MemberEvent): void {
    this.setup.observer?.onMemberEvent(event);
    this.setup.keeper?.onChange();
    this.members.onEvent(event);
    for (const feature of this.features.built) feature.onMemberEvent?.(event);
    const { address, status, reason } = event.member;
    this.mesh.setBlocked(address, status === "live" && reason === BLOCKED_REASON);
    const judgedAnew = this.callReports.onMemberEvent(event);
    this.#onOwnersChanged();
    this.events.onEvent(this.callReports.judgedEvent(shownEvent(event)));
    if (event.type === "member-failed") this.goingAlone.onFailed(event.member);
    if (judgedAnew.length > 0) this.#onDegradedChanged(judgedAnew);
  }

  /**
   * Emits `member-updated` for members that have become degraded or have recovered. The events are deferred by a
   * microtask, so that they come after any events that are still queued in the engine, such as the same member's join.
   */
  #onDegradedChanged(addresses: readonly string[]): void {
    this.members.onChanged();
    void Promise.resolve().then(() => {
      for (const member of this.engine.members()) {
        if (addresses.includes(member.address))
          this.events.onEvent(this.callReports.changeOf(member));
      }
    });
  }

  #checkListed(): void {
    const isListed = this.engine.whyUnlisted === undefined;
    if (isListed === this.isListed) return;
    this.isListed = isListed;
    this.#onOwnersChanged();
  }

  /**
   * Called when the owners of keys may have changed. Also called when the other members drop or list this peer again,
   * because a peer that they do not list reports no owners.
   */
  #onOwnersChanged(): void {
    this.ownership.onChanged();
    this.watchers.onChanged();
    for (const feature of this.features.built) feature.onStandingChanged?.();
    this.readiness.look();
  }

  #announceInfo(): void {
    this.engine.updateInfo(this.readiness.addedTo(this.info));
  }

  async #leave(): Promise<void> {
    if (!this.isStopping) {
      await new Promise<void>((resolve) => {
        this.#onLeaveEnded = resolve;
        this.#runLeaveStages(LEAVE_STAGES);
      });
    }
    await this.stop();
  }

  /**
   * Runs the given stages of a leave in order, and then announces the leave to the other members. It uses callbacks
   * instead of promises, so that a peer with nothing to hand over announces its leave synchronously.
   */
  #runLeaveStages([stage, ...later]: readonly LeaveStage[]): void {
    if (this.isStopping) return;
    const { leaveTimeoutMs } = this.setup.options.timing;
    if (stage === undefined)
      return this.mesh.onceSent(() => this.engine.leave(), leaveTimeoutMs / 2);
    this.#leaveStage = stage;
    if (stage === "finish") this.callReports.stop();
    this.#onOwnersChanged();
    const steps = this.#parts().flatMap((part) => part.leave?.[stage] ?? []);
    let left = steps.length;
    for (const step of steps) {
      step(() => {
        left -= 1;
        if (left === 0) this.#runLeaveStages(later);
      });
    }
  }

  async #stop(): Promise<void> {
    const { options, network, keeper, cordonFile, mapFile, storeFolder } = this.setup;
    const mapsSaved = mapFile?.close();
    this.mesh.stop();
    for (const part of this.#parts()) part.stop?.();
    const saved = Promise.all([mapsSaved, storeFolder?.settled()]);
    const snapshotKept = keeper?.close(cordonFile?.settled(), saved);
    this.engine.stop();
    this.#onLeaveEnded();
    this.seeds.stop();
    this.goingAlone.stop();
    this.#startWarning.stop();
    this.checks.stop();
    this.eventLoop.stop();
    this.setup.workerPorts?.release();
    this.linkRequests.stop();
    await network.close();
    await snapshotKept;
    this.events.close();
    this.onStopped();
    options.logger.info({ address: this.engine.address }, "stopped");
    options.logger.flushRepeats?.();
  }
}
