// What a peer runs on: the native core, with a bridge to the legacy core for peers of the original program. With
// `failureDetection: "immediate"` the legacy core runs alone.

import { NodeCounters } from "../../core/base/counters.js";
import type { Fingerprint } from "../../core/base/fingerprint.js";
import { addedUp, Histogram } from "../../core/base/histogram.js";
import type { Limits } from "../../core/base/limits.js";
import { startGeneration } from "../../core/base/own-record.js";
import type { PeerInfo } from "../../core/base/record.js";
import type { RejectionReason } from "../../core/base/rejection.js";
import { newExchangeOutcomes } from "../../core/detection/pending-probes.js";
import { keptMembers, type Snapshot } from "../../core/discovery/snapshot.js";
import type { LinkDetail } from "../../core/links/link-details.js";
import {
  compareDetails,
  type Member,
  type MemberDetail,
  type MemberEvent,
} from "../../core/membership/member.js";
import type { Membership } from "../../core/messages/member-lookup.js";
import { Node } from "../../core/node.js";
import type { CallHandler, LinkService } from "../../transport/transport.js";
import type { ExplainedStep } from "../members/explained-step.js";
import type { MessagesBase, MessagesDriver, MessagesSide } from "../messages/messages-driver.js";
import { Traffic } from "../monitoring/frame-counters.js";
import { type EngineStats, queuesOf } from "../monitoring/stats.js";
import { Admission } from "../security/link-admission.js";
import { ClockOffset } from "./clock-offset.js";
import type { EngineSetup } from "./engine-setup.js";
import { LegacyBridge, legacyAlone } from "./legacy-bridge.js";
import { NativeDriver } from "./native-driver.js";

const METADATA_WARNING =
  'the metadata of this peer is not shared: failureDetection "immediate" is the legacy protocol, which carries only the name; remove the option to share metadata';

/** What the rest of a peer uses of its engine. */
export type EngineApi = Omit<
  Engine,
  | "native"
  | "legacy"
  | "links"
  | "onCall"
  | "fingerprint"
  | "hasLeft"
  | "isLeaving"
  | "nonOwners"
  | "remembers"
  | "reject"
>;

/** The protocols at work. */
export class Engine<Messages extends MessagesSide = MessagesDriver> {
  readonly address: string;
  readonly native: Node | undefined;
  readonly legacy: ReturnType<typeof legacyAlone>;
  /** Takes the links that others open. */
  readonly links: LinkService | undefined;
  /** What applications say to each other. */
  readonly messages: Messages | undefined;
  /** Takes the calls of the legacy protocol. */
  readonly onCall: CallHandler = (call, respond) => this.legacy.driver.onCall(call, respond);
  readonly #setup: EngineSetup;
  readonly #driver: NativeDriver<Messages> | undefined;
  readonly #bridge: LegacyBridge | undefined;
  readonly #clockOffset: ClockOffset;
  readonly #startedAtMs: number;
  #isLeaving = false;
  #hasUntoldMetadata = false;

  constructor(setup: EngineSetup, newMessages: (base: MessagesBase) => Messages) {
    this.#setup = setup;
    this.address = setup.address;
    this.#clockOffset = new ClockOffset(setup.environment);
    this.#startedAtMs = this.#now;
    if (setup.options.failureDetection === "immediate") {
      this.legacy = legacyAlone(setup);
      this.#warnOfMetadata(setup.options.info);
      return;
    }
    this.native = this.#newNode();
    this.#bridge = new LegacyBridge(setup, this.native, () => this.#drain());
    this.legacy = this.#bridge;
    this.#driver = this.#newDriver(this.native, this.#bridge, newMessages);
    this.links = this.#driver.service;
    this.messages = this.#driver.messages;
  }

  // What can be read.

  get self(): Member {
    return (this.native ?? this.legacy.core).self;
  }

  get fingerprint(): Fingerprint {
    return (this.native ?? this.legacy.core).fingerprint;
  }

  get isLeaving(): boolean {
    return this.#isLeaving;
  }

  get hasLeft(): boolean {
    return this.native?.hasLeft !== false && this.legacy.core.hasLeft;
  }

  /** How many exchanges have ended with two equal lists; undefined where lists are not compared. */
  get agreements(): number | undefined {
    return this.native?.liveCount === 1 ? undefined : this.native?.exchangeOutcomes.same;
  }

  /** Why the others do not list this peer, where that is known. */
  get whyUnlisted(): string | undefined {
    const { native } = this;
    if (native?.hasYielded === true) {
      return "another process goes by its address, and keeps it: give one of them another";
    }
    if (native === undefined || native.own.status === "live" || native.isLeaving) return undefined;
    return "the others have declared it failed several times lately: it comes back by itself, within minutes";
  }

  /** How many members are listed, this peer included. */
  get listSize(): number {
    return (this.native?.liveCount ?? 1) + this.legacy.core.liveCount - 1;
  }

  /** What is wrong that only people can mend. */
  get warnings(): readonly string[] {
    return this.native?.warnings(this.#now) ?? (this.#hasUntoldMetadata ? [METADATA_WARNING] : []);
  }

  /** Lifeguard's score of our own health: 0 is good, 8 is worst. */
  get healthScore(): number {
    return this.native?.healthScore ?? 0;
  }

  /** Whether that member may own keys: legacy peers among native ones, and members without requests, own none. */
  mayOwn(address: string): boolean {
    return address === this.address || this.native?.capabilities.mayOwn(address) !== false;
  }

  /** The live members that may not own keys. */
  nonOwners(): ReadonlySet<string> {
    const addresses = this.members().map((member) => member.address);
    return new Set(addresses.filter((address) => !this.mayOwn(address)));
  }

  /** A sum of `CAPABILITIES`; 0 for an address that is not a live native member. */
  capabilitiesOf(address: string): number {
    return this.native?.capabilities.of(address) ?? 0;
  }

  /** The live members, this peer first. */
  members(): readonly Member[] {
    const legacy = (this.#bridge ?? this.legacy.core).members("live");
    return [...(this.native?.members("live") ?? []), ...legacy];
  }

  remembers(address: string): boolean {
    return this.native?.remembers(address) === true || this.legacy.core.remembers(address);
  }

  /** All that is known of each member: this peer first, then by address. */
  details(): readonly MemberDetail[] {
    const { offsetMs } = this.#clockOffset;
    const native = this.native?.details(offsetMs) ?? [];
    const legacy = [...(this.#bridge ?? this.legacy.core).details(offsetMs)];
    return legacy.length === 0 ? native : [...native, ...legacy].sort(compareDetails);
  }

  detail(address: string): MemberDetail | undefined {
    const { offsetMs } = this.#clockOffset;
    const legacy = (this.#bridge ?? this.legacy.core).detail(address, offsetMs);
    return legacy ?? this.native?.detail(address, offsetMs);
  }

  /** By the legacy rule everyone watches everyone. */
  watchersOf(address: string): readonly string[] {
    if (this.native !== undefined) return this.native.watchersOf(address);
    const live = this.members().map((member) => member.address);
    return live.includes(address) ? live.filter((watcher) => watcher !== address).sort() : [];
  }

  linkDetails(): readonly LinkDetail[] {
    return this.native?.links(this.#now) ?? [];
  }

  explain(address: string): readonly ExplainedStep[] {
    const { offsetMs } = this.#clockOffset;
    return [...(this.native?.explain(address) ?? []), ...this.legacy.history.of(address)]
      .sort((a, b) => a.atMs - b.atMs)
      .map((step) => ({ ...step, at: Math.round(step.atMs + offsetMs) }));
  }

  /** The figures of both protocols; `ofMessages`: what the core of messages holds. */
  stats(ofMessages: MessagesDriver["core"]["sizes"] | undefined): EngineStats {
    const { native, legacy, listSize: members } = this;
    const { sizes, counters, roundTrips } = legacy.core;
    const { links = 0, rumors = 0, dead = 0, seeds = sizes.seeds } = native?.sizes ?? {};
    const held = {
      deadMembers: dead + sizes.dead,
      candidates: (native?.sizes.candidates ?? 0) + sizes.candidates,
      connections: this.#setup.environment.transport.connectionCount,
      seeds,
      links,
    };
    const unsentBytes = this.#driver?.links.unsentBytes ?? 0;
    return {
      ...counters,
      ...(native?.counters ?? new NodeCounters()),
      ...(this.#driver?.traffic ?? new Traffic()).figures,
      ...held,
      exchanges: native?.exchangeOutcomes ?? newExchangeOutcomes(),
      roundTrips: native === undefined ? roundTrips : addedUp(native.roundTrips, roundTrips),
      arrivals: native?.arrivals ?? new Histogram().figures,
      healthScore: this.healthScore,
      liveMembers: members,
      callsUnderWay: sizes.calls,
      queues: queuesOf(this.#limitsOfBoth(), {
        ...held,
        members,
        rumors,
        unsentBytes,
        ...ofMessages,
      }),
      rejected: sumOf(legacy.driver.rejected, this.#driver?.rejected ?? {}),
    };
  }

  /** What the next boot has to know. */
  snapshot(): Snapshot {
    const { native, legacy } = this;
    const { beginning, options } = this.#setup;
    const now = this.#now;
    const members = [...(native?.keptMembers(now) ?? []), ...legacy.core.keptMembers(now)];
    return {
      generation: (native?.own ?? beginning).generation,
      version: Math.max(native?.own.version ?? 0, legacy.core.own.version),
      savedAt: Math.floor(native?.wallMs(now) ?? beginning.wallMs + (now - this.#startedAtMs)),
      members: keptMembers(members, options.limits.maxFormerMembers),
      clusterIds: native?.keptClusterIds,
    };
  }

  // What can be done.

  start(): void {
    this.#driver?.drain();
    this.legacy.driver.drain();
  }

  /** The listener is told under that id what comes of it. */
  askLinks(id: number, address: string, timeoutMs: number): void {
    this.native?.askLinks(id, address, timeoutMs, this.#now);
    this.#drain();
  }

  /** Takes a dead member off the list. */
  forget(address: string): void {
    this.legacy.core.forget(address);
    this.native?.forget(address, this.#now);
    this.#drain();
  }

  /** Something that came from there was not taken in. */
  reject(reason: RejectionReason, from: string): void {
    (this.#driver ?? this.legacy.driver).reject(reason, from);
  }

  updateInfo(info: PeerInfo): void {
    if (this.native === undefined) this.#warnOfMetadata(info);
    else this.native.updateInfo(info, this.#now);
    (this.#bridge ?? this.legacy.core).updateInfo(info);
    this.#drain();
  }

  /** False when there are too many. */
  addSeed(seed: string): boolean {
    const isAdded = (this.native ?? this.legacy.core).addSeed(seed, this.#now);
    this.#drain();
    return isAdded;
  }

  /** What this peer published and answered goes first, for half of its time at most. */
  leave(): void {
    this.#isLeaving = true;
    if (this.messages === undefined) return this.#tellOfLeaving();
    const withinMs = this.#setup.options.timing.leaveTimeoutMs / 2;
    this.messages.onLeave(() => this.#tellOfLeaving(), withinMs);
  }

  /** To be called when an application looks: it may be the first that happens since a wake-up was lost. */
  checkWake(): void {
    this.#driver?.checkWake();
    this.legacy.driver.checkWake();
  }

  stop(): void {
    this.#driver?.stop();
    this.legacy.driver.stop();
  }

  get #now(): number {
    return this.#setup.environment.now();
  }

  #drain(): void {
    (this.#driver ?? this.legacy.driver).drain();
  }

  /** Both kinds are told at once: none of them costs the other its time. */
  #tellOfLeaving(): void {
    const now = this.#now;
    this.native?.leave(now);
    this.legacy.core.leave(now);
    this.#drain();
    if (this.legacy.core.sizes.live > 1) this.#bridge?.driver.drain();
  }

  #warnOfMetadata({ metadata = {} }: PeerInfo): void {
    const keys = Object.keys(metadata).length;
    if (keys > 0 && !this.#hasUntoldMetadata)
      this.#setup.options.logger.warn({ keys }, METADATA_WARNING);
    this.#hasUntoldMetadata = keys > 0;
  }

  /** Each of the two protocols keeps dead members and connections of its own. */
  #limitsOfBoth(): Limits {
    const { limits } = this.#setup.options;
    if (this.#driver === undefined) return limits;
    return {
      ...limits,
      maxDeadMembers: 2 * limits.maxDeadMembers,
      maxConnections: limits.maxConnections + limits.maxLinks,
      maxUnsentBytes: this.#driver.links.maxUnsentBytes,
    };
  }

  // How the native side is made.

  #newNode(): Node {
    const { address, options, environment, beginning, nativeBase: base, observer } = this.#setup;
    const { cluster, info, limits, timing, probeTimeoutMs } = options;
    const { random, uniqueId } = environment;
    const systemMs = startGeneration(environment.wallClockMs());
    const legacyPeers = () => this.#bridge?.addressesForHello() ?? [];
    const settings = { address, cluster, info, limits, timing, probeTimeoutMs, ...beginning };
    return new Node(
      { ...settings, systemMs, legacyPeers, random, uniqueId, base, observer },
      this.#now,
    );
  }

  #newDriver(core: Node, legacy: LegacyBridge, newMessages: (base: MessagesBase) => Messages) {
    const { options, environment, listener, accounts, isAllowed, nativeCodec: codec } = this.#setup;
    const { limits, logger, allow, isSeedDialectOff } = options;
    const membership = this.#membership(core);
    return new NativeDriver({
      core,
      legacy,
      environment,
      codec,
      limits,
      logger,
      accounts,
      isSeedDialectOff,
      admission: new Admission({ isSecure: options.tls !== undefined, isAllowed, allow }),
      newMessages: (links, maxUnsentBytes) =>
        newMessages({ links, maxUnsentBytes, membership, isAllowed, process: core.process }),
      listener: {
        ...listener,
        onMemberEvent: (event) => this.#onMemberEvent(event),
        onLeaveEnded: () => {
          if (this.hasLeft) listener.onLeaveEnded();
        },
      },
    });
  }

  #onMemberEvent(event: MemberEvent): void {
    this.#setup.listener.onMemberEvent(event);
    if (event.type !== "member-failed" && event.type !== "member-left") return;
    const status = event.type === "member-left" ? "left" : "failed";
    this.messages?.onMemberDead(event.member.address, status);
    this.#bridge?.onNativeDead();
  }

  #membership(native: Node): Membership {
    return {
      address: this.address,
      generation: () => native.own.generation,
      generationOf: (address) => native.recordOf(address)?.generation ?? 0,
      capabilitiesOf: (address) => native.capabilities.of(address),
      liveMembers: () => native.capabilities.live(),
      overlay: () => native.capabilities.requestOverlay(),
      wallMs: (now) => native.wallMs(now),
      neighbours: () => native.capabilities.topicNeighbours(),
      statusOf: (address) => {
        if (native.lists(address)) return "live";
        const member = this.detail(address);
        if (member === undefined) return "unknown";
        return member.status === "live" ? "legacy" : member.status;
      },
    };
  }
}

function sumOf(
  a: Readonly<Record<RejectionReason, number>>,
  b: Readonly<Record<string, number>>,
): Record<RejectionReason, number> {
  const sum = { ...a };
  for (const [reason, count] of Object.entries(b)) sum[reason as RejectionReason] += count;
  return sum;
}
