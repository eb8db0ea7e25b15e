// The seed's rule at work: the core of the seed dialect with its driver.

import { NodeCounters } from "../../core/base/counters.js";
import type { Fingerprint } from "../../core/base/fingerprint.js";
import { Histogram } from "../../core/base/histogram.js";
import type { Limits } from "../../core/base/limits.js";
import type { PeerInfo } from "../../core/base/record.js";
import type { RejectionReason } from "../../core/base/rejection.js";
import { newExchangeOutcomes } from "../../core/detection/pending-probes.js";
import { type Beginning, keptMembers, type Snapshot } from "../../core/discovery/snapshot.js";
import { Core } from "../../core/legacy/legacy-core.js";
import type { MemberBase } from "../../core/legacy/shared-peers.js";
import { compareDetails, type Member, type MemberDetail } from "../../core/membership/member.js";
import type { CallHandler } from "../../transport/transport.js";
import type { Environment } from "../environment.js";
import type { ExplainedStep } from "../members/explained-step.js";
import { Traffic } from "../monitoring/frame-counters.js";
import type { KindLogger } from "../monitoring/logger.js";
import { type EngineStats, queuesOf } from "../monitoring/stats.js";
import { ClockOffset } from "./clock-offset.js";
import type { Engine, EngineSetup } from "./engine.js";
import { LegacyDriver } from "./legacy-driver.js";
import { LegacyHistory } from "./legacy-history.js";

const METADATA_WARNING =
  'the metadata of this peer is told to nobody: failureDetection "immediate" is the seed dialect, which has a place for the name alone; leave the option out to have metadata';

/** What a seed engine is made from. */
export interface SeedEngineSetup extends EngineSetup {
  /** Members to begin with; a simulated cluster can start joined. */
  readonly base?: MemberBase | undefined;
}

/** The seed's rule. */
export class SeedEngine implements Engine {
  /** For checkers. */
  readonly core: Core;
  readonly links = undefined;
  readonly messages = undefined;
  readonly onCall: CallHandler;
  readonly #driver: LegacyDriver;
  readonly #environment: Environment;
  readonly #clockOffset: ClockOffset;
  readonly #limits: Limits;
  readonly #beginning: Beginning;
  readonly #startedAtMs: number;
  readonly #logger: KindLogger;
  readonly #history = new LegacyHistory();
  /** Whether our application gave metadata, which nobody is told. */
  #hasMetadata = false;

  constructor(setup: SeedEngineSetup) {
    const { address, options, environment, listener } = setup;
    const { limits, timing, info, logger } = options;
    this.#environment = environment;
    this.#logger = logger;
    this.#clockOffset = new ClockOffset(environment);
    this.#limits = limits;
    this.#beginning = setup.beginning;
    this.#startedAtMs = environment.now();
    this.core = new Core(
      {
        address,
        info,
        version: setup.beginning.version,
        limits,
        timing,
        random: environment.random,
        base: setup.base,
        formerMembers: setup.beginning.formerMembers,
        onRecordChange: (change) => setup.observer?.onRecordChange(change),
      },
      environment.now(),
    );
    this.#driver = new LegacyDriver(this.core, {
      ...setup,
      listener: {
        onCoreChanged: () => listener.onCoreChanged(),
        onMemberEvent: (event) => {
          this.#history.onEvent(event, environment.now());
          listener.onMemberEvent(event);
        },
        onSeedOutcome: (outcome) => listener.onSeedOutcome(outcome),
        onLeaveEnded: () => listener.onLeaveEnded(),
        onLinkInquiryEnded: (end) => listener.onLinkInquiryEnded(end),
      },
    });
    this.#warnOfMetadata(info);
    this.onCall = (call, respond) => this.#driver.onCall(call, respond);
  }

  get address(): string {
    return this.core.address;
  }

  get self(): Member {
    return this.core.self;
  }

  get fingerprint(): Fingerprint {
    return this.core.fingerprint;
  }

  get hasLeft(): boolean {
    return this.core.hasLeft;
  }

  get agreements(): undefined {
    return undefined;
  }

  /** No member takes requests here, and each may own keys all the same. */
  isNative(): boolean {
    return true;
  }

  /** The others do not say. */
  get whyUnlisted(): undefined {
    return undefined;
  }

  get listSize(): number {
    return this.core.liveCount;
  }

  members(include: "live" | "all"): Iterable<Member> {
    return this.core.members(include);
  }

  details(): readonly MemberDetail[] {
    return [...this.core.details(this.#clockOffset.offsetMs)].sort(compareDetails);
  }

  detail(address: string): MemberDetail | undefined {
    return this.core.detail(address, this.#clockOffset.offsetMs);
  }

  /** By the seed's rule everyone watches everyone. */
  watchersOf(address: string): readonly string[] {
    const live = Array.from(this.core.members("live"), (member) => member.address);
    return live.includes(address) ? live.filter((watcher) => watcher !== address).sort() : [];
  }

  /** The seed's rule makes calls, and has no links. */
  linkDetails(): readonly [] {
    return [];
  }

  /** Nobody is asked for links: {@link Peer.askLinks} has told by then that there are none. */
  askLinks(): void {}

  /** The seed's rule does not doubt itself. */
  get healthScore(): number {
    return 0;
  }

  get warnings(): readonly string[] {
    return this.#hasMetadata ? [METADATA_WARNING] : [];
  }

  forget(address: string): void {
    this.core.forget(address);
    this.#driver.drain();
  }

  remembers(address: string): boolean {
    return this.core.remembers(address);
  }

  explain(address: string): readonly ExplainedStep[] {
    const { offsetMs } = this.#clockOffset;
    return this.#history
      .of(address)
      .map((step) => ({ ...step, at: Math.round(step.atMs + offsetMs) }));
  }

  reject(reason: RejectionReason, from: string): void {
    this.#driver.reject(reason, from);
  }

  /** Told at once, and in the log only when it begins. */
  #warnOfMetadata({ metadata = {} }: PeerInfo): void {
    const hadMetadata = this.#hasMetadata;
    this.#hasMetadata = Object.keys(metadata).length > 0;
    if (this.#hasMetadata && !hadMetadata) {
      this.#logger.warn({ keys: Object.keys(metadata).length }, METADATA_WARNING);
    }
  }

  updateInfo(info: PeerInfo): void {
    this.#warnOfMetadata(info);
    this.core.updateInfo(info);
    this.#driver.drain();
  }

  addSeed(seed: string): boolean {
    const isAdded = this.core.addSeed(seed, this.#driver.now());
    this.#driver.drain();
    return isAdded;
  }

  leave(): void {
    this.core.leave(this.#driver.now());
    this.#driver.drain();
  }

  stats(): EngineStats {
    const { live, dead, candidates, seeds, calls } = this.core.sizes;
    const connections = this.#environment.transport.connectionCount;
    const held = { members: live, deadMembers: dead, candidates, seeds, connections };
    return {
      ...new NodeCounters(),
      ...this.core.counters,
      ...new Traffic().figures,
      exchanges: newExchangeOutcomes(),
      roundTrips: this.core.roundTrips,
      arrivals: new Histogram().figures,
      healthScore: this.healthScore,
      liveMembers: live,
      deadMembers: dead,
      candidates,
      seeds,
      callsUnderWay: calls,
      links: 0,
      connections,
      queues: queuesOf(this.#limits, held),
      rejected: { ...this.#driver.rejected },
    };
  }

  snapshot(): Snapshot {
    const now = this.#environment.now();
    const { generation, wallMs } = this.#beginning;
    return {
      generation,
      version: this.core.own.version,
      savedAt: Math.floor(wallMs + (now - this.#startedAtMs)),
      members: keptMembers(this.core.keptMembers(now), this.#limits.maxFormerMembers),
    };
  }

  start(): void {
    this.#driver.drain();
  }

  checkWake(): void {
    this.#driver.checkWake();
  }

  stop(): void {
    this.#driver.stop();
  }
}
