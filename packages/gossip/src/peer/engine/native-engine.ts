// The native protocol at work, and the seed dialect beside it on the same port: for the originals,
// which are members as everyone else is, but reached by their own rule.

import type { CallerAccounts } from "../../core/base/caller-accounts.js";
import type { Fingerprint } from "../../core/base/fingerprint.js";
import { addedUp } from "../../core/base/histogram.js";
import type { Limits } from "../../core/base/limits.js";
import { startGeneration } from "../../core/base/own-record.js";
import type { PeerInfo } from "../../core/base/record.js";
import type { RejectionReason } from "../../core/base/rejection.js";
import { keptMembers, type Snapshot } from "../../core/discovery/snapshot.js";
import { CAPABILITIES } from "../../core/links/hello-validation.js";
import type { LinkDetail } from "../../core/links/link-details.js";
import {
  compareDetails,
  type Member,
  type MemberDetail,
  type MemberEvent,
} from "../../core/membership/member.js";
import type { NativeBase } from "../../core/membership/shared-members.js";
import { MessagesCore } from "../../core/messages/messages-core.js";
import { Node } from "../../core/node.js";
import type { CallHandler, LinkService } from "../../transport/transport.js";
import { MessageCodec } from "../../wire/message-codec.js";
import type { NativeCodec } from "../../wire/native-dialect.js";
import type { Environment } from "../environment.js";
import type { ExplainedStep } from "../members/explained-step.js";
import type { MessagesDriver, MessagesListener } from "../messages/messages-driver.js";
import { type EngineStats, queuesOf } from "../monitoring/stats.js";
import { Admission } from "../security/link-admission.js";
import { ClockOffset } from "./clock-offset.js";
import type { Engine, EngineListener, EngineSetup } from "./engine.js";
import { LegacyBridge } from "./legacy-bridge.js";
import { NativeDriver } from "./native-driver.js";

/** What a native engine is made from. */
export interface NativeEngineSetup extends EngineSetup {
  readonly nativeCodec: NativeCodec;
  /** Whether a member may be at that address. */
  readonly isAllowed?: ((address: string) => boolean) | undefined;
  /** What others may cost. */
  readonly accounts: CallerAccounts;
  /** Members to begin with; a simulated cluster can start joined. */
  readonly base?: NativeBase | undefined;
  /** Told what other applications ask and answer. */
  readonly messagesListener: MessagesListener;
}

/** The native protocol, with the seed dialect for those who speak nothing else. */
export class NativeEngine implements Engine {
  /** For checkers. */
  readonly native: Node;
  readonly links: LinkService;
  readonly messages: MessagesDriver;
  readonly onCall: CallHandler;
  readonly #driver: NativeDriver;
  readonly #legacy: LegacyBridge;
  readonly #environment: Environment;
  readonly #clockOffset: ClockOffset;
  readonly #limits: Limits;
  readonly #leaveTimeoutMs: number;
  #isLeaving = false;

  constructor(setup: NativeEngineSetup) {
    const { address, options, environment, listener } = setup;
    const { limits } = options;
    this.#environment = environment;
    this.#clockOffset = new ClockOffset(environment);
    this.#limits = limits;
    this.#leaveTimeoutMs = options.timing.leaveTimeoutMs;
    this.native = new Node(
      {
        address,
        cluster: options.cluster,
        info: options.info,
        ...setup.beginning,
        systemMs: startGeneration(environment.wallClockMs()),
        limits,
        timing: options.timing,
        probeTimeoutMs: options.probeTimeoutMs,
        originals: () => this.#legacy.addressesForHello(),
        random: environment.random,
        base: setup.base,
        uniqueId: environment.uniqueId,
        observer: setup.observer,
      },
      environment.now(),
    );
    this.#legacy = new LegacyBridge(setup, this.native, () => this.#driver.drain());
    this.#driver = new NativeDriver({
      core: this.native,
      environment,
      codec: setup.nativeCodec,
      limits,
      logger: options.logger,
      accounts: setup.accounts,
      admission: new Admission({
        isSecure: options.tls !== undefined,
        isAllowed: setup.isAllowed,
        allow: options.allow,
      }),
      isSeedDialectOff: options.isSeedDialectOff,
      messages: this.#messagesParts(setup),
      legacy: this.#legacy,
      listener: {
        onCoreChanged: () => listener.onCoreChanged(),
        onMemberEvent: (event) => this.#onMemberEvent(event, listener),
        onSeedOutcome: (outcome) => listener.onSeedOutcome(outcome),
        onLinkInquiryEnded: (end) => listener.onLinkInquiryEnded(end),
        onLeaveEnded: () => {
          if (this.hasLeft) listener.onLeaveEnded();
        },
      },
    });
    this.links = this.#driver.service;
    this.messages = this.#driver.messages;
    this.onCall = (call, respond) => this.#legacy.driver.onCall(call, respond);
  }

  #onMemberEvent(event: MemberEvent, listener: EngineListener): void {
    listener.onMemberEvent(event);
    if (event.type !== "member-failed" && event.type !== "member-left") return;
    const status = event.type === "member-left" ? "left" : "failed";
    this.messages.onMemberDead(event.member.address, status);
    this.#legacy.onNativeDead();
  }

  get address(): string {
    return this.native.address;
  }

  get self(): Member {
    return this.native.self;
  }

  get fingerprint(): Fingerprint {
    return this.native.fingerprint;
  }

  get hasLeft(): boolean {
    return this.native.hasLeft && this.#legacy.core.hasLeft;
  }

  get agreements(): number | undefined {
    return this.native.liveCount > 1 ? this.native.exchangeOutcomes.same : undefined;
  }

  isNative(address: string): boolean {
    return address === this.address || this.native.lists(address);
  }

  get whyUnlisted(): string | undefined {
    if (this.native.hasYielded) {
      return "another process goes by its address, and keeps it: give one of them another";
    }
    if (this.native.own.status === "live" || this.native.isLeaving) return undefined;
    return "the others have declared it failed several times lately: it comes back by itself, within minutes";
  }

  get listSize(): number {
    return this.native.liveCount + this.#legacy.core.liveCount - 1;
  }

  *members(include: "live" | "all"): Iterable<Member> {
    yield* this.native.members(include);
    yield* this.#legacy.members(include);
  }

  remembers(address: string): boolean {
    return this.native.remembers(address) || this.#legacy.core.remembers(address);
  }

  details(): readonly MemberDetail[] {
    const offsetMs = this.#clockOffset.offsetMs;
    const details = this.native.details(offsetMs);
    const originals = this.#legacy.details(offsetMs);
    return originals.length === 0 ? details : [...details, ...originals].sort(compareDetails);
  }

  detail(address: string): MemberDetail | undefined {
    const offsetMs = this.#clockOffset.offsetMs;
    return this.#legacy.detail(address, offsetMs) ?? this.native.detail(address, offsetMs);
  }

  watchersOf(address: string): readonly string[] {
    return this.native.watchersOf(address);
  }

  linkDetails(): readonly LinkDetail[] {
    return this.native.links(this.#environment.now());
  }

  askLinks(id: number, address: string, timeoutMs: number): void {
    this.native.askLinks(id, address, timeoutMs, this.#environment.now());
    this.#driver.drain();
  }

  get warnings(): readonly string[] {
    return this.native.warnings(this.#environment.now());
  }

  get healthScore(): number {
    return this.native.healthScore;
  }

  forget(address: string): void {
    this.#legacy.core.forget(address);
    this.native.forget(address, this.#environment.now());
    this.#driver.drain();
  }

  explain(address: string): readonly ExplainedStep[] {
    const offsetMs = this.#clockOffset.offsetMs;
    return [...this.native.explain(address), ...this.#legacy.history.of(address)]
      .sort((a, b) => a.atMs - b.atMs)
      .map((step) => ({ ...step, at: Math.round(step.atMs + offsetMs) }));
  }

  reject(reason: RejectionReason, from: string): void {
    this.#driver.reject(reason, from);
  }

  updateInfo(info: PeerInfo): void {
    this.native.updateInfo(info, this.#environment.now());
    this.#legacy.updateInfo(info);
    this.#driver.drain();
  }

  addSeed(seed: string): boolean {
    const isAdded = this.native.addSeed(seed, this.#environment.now());
    this.#driver.drain();
    return isAdded;
  }

  /** True once it has begun to leave. */
  get isLeaving(): boolean {
    return this.#isLeaving;
  }

  /** What this peer published and answered goes first, for half of its time at most. */
  leave(): void {
    this.#isLeaving = true;
    this.messages.core.topics.onLeave(this.#environment.now());
    this.#driver.drain();
    this.messages.onceSent(() => this.#tellOfLeaving(), this.#leaveTimeoutMs / 2);
  }

  /** Both kinds are told at once: none of them costs the other its time. */
  #tellOfLeaving(): void {
    const now = this.#environment.now();
    this.native.leave(now);
    this.#legacy.core.leave(now);
    this.#driver.drain();
    if (this.#legacy.core.sizes.live > 1) this.#legacy.driver.drain();
  }

  stats(): EngineStats {
    const { links, rumors, seeds, ...native } = this.native.sizes;
    const { sizes: legacy, counters, roundTrips } = this.#legacy.core;
    const members = this.listSize;
    const deadMembers = native.dead + legacy.dead;
    const candidates = native.candidates + legacy.candidates;
    const connections = this.#environment.transport.connectionCount;
    const { unsentBytes, maxUnsentBytes } = this.#driver.links;
    const limits = {
      ...this.#limits,
      // Each of the two protocols keeps as many.
      maxDeadMembers: 2 * this.#limits.maxDeadMembers,
      maxConnections: this.#limits.maxConnections + this.#limits.maxLinks,
      maxUnsentBytes,
    };
    return {
      ...counters,
      ...this.native.counters,
      ...this.#driver.traffic.figures,
      exchanges: this.native.exchangeOutcomes,
      roundTrips: addedUp(this.native.roundTrips, roundTrips),
      arrivals: this.native.arrivals,
      healthScore: this.healthScore,
      liveMembers: members,
      deadMembers,
      candidates,
      seeds,
      callsUnderWay: legacy.calls,
      links,
      connections,
      queues: queuesOf(limits, {
        ...{ members, deadMembers, candidates, seeds, connections, links, rumors, unsentBytes },
        ...this.messages.core.sizes,
      }),
      rejected: sumOf(this.#driver.rejected, this.#legacy.driver.rejected),
    };
  }

  snapshot(): Snapshot {
    const now = this.#environment.now();
    const members = [...this.native.keptMembers(now), ...this.#legacy.core.keptMembers(now)];
    const { generation, version } = this.native.own;
    return {
      generation,
      version: Math.max(version, this.#legacy.core.own.version),
      savedAt: Math.floor(this.native.wallMs(now)),
      members: keptMembers(members, this.#limits.maxFormerMembers),
      clusterIds: this.native.keptClusterIds,
    };
  }

  start(): void {
    this.#driver.drain();
    this.#legacy.driver.drain();
  }

  checkWake(): void {
    this.#driver.checkWake();
    this.#legacy.driver.checkWake();
  }

  stop(): void {
    this.#driver.stop();
    this.#legacy.driver.stop();
  }

  #messagesParts({ messagesListener: listener, isAllowed }: NativeEngineSetup) {
    const codec = new MessageCodec({ ...this.#limits, isAllowed });
    const core = new MessagesCore({
      random: this.#environment.random,
      limits: this.#limits,
      process: this.native.process,
      knowsRequests: (capabilities) => (capabilities & CAPABILITIES.requests) !== 0,
      knowsTopics: (capabilities) => (capabilities & CAPABILITIES.topics) !== 0,
      now: this.#environment.now(),
      membership: {
        address: this.address,
        generation: () => this.native.own.generation,
        generationOf: (address) => this.native.recordOf(address)?.generation ?? 0,
        overlay: () => this.native.overlay(),
        wallMs: (now) => this.native.wallMs(now),
        neighbours: () => this.native.neighbourAddresses,
        statusOf: (address) => {
          if (this.native.lists(address)) return "live";
          const member = this.detail(address);
          if (member === undefined) return "unknown";
          return member.status === "live" ? "legacy" : member.status;
        },
      },
    });
    return { core, codec, listener };
  }
}

function sumOf(
  a: Readonly<Record<RejectionReason, number>>,
  b: Readonly<Record<RejectionReason, number>>,
): Record<RejectionReason, number> {
  const sum = { ...a };
  for (const [reason, count] of Object.entries(b)) sum[reason as RejectionReason] += count;
  return sum;
}
