// The default engine. It runs the native protocol, and reaches legacy peers through a bridge.

import { startGeneration } from "../../base/core/members/own-record.js";
import type { PeerInfo } from "../../base/core/members/record.js";
import type { RejectionReason } from "../../base/core/rejection.js";
import { LegacyBridge } from "../../legacy/legacy-bridge.js";
import { Node } from "../../membership/core/node.js";
import {
  compareDetails,
  type MemberDetail,
  type MemberEvent,
} from "../../membership/core/table/member.js";
import { isWitness } from "../../membership/core/table/one-off.js";
import { NativeDriver } from "../../membership/driver/native-driver.js";
import type { Membership } from "../../mesh/core/member-lookup.js";
import type { CallHandler } from "../../transport/transport.js";
import { Engine } from "./engine.js";
import type { EngineSetup, NewMesh } from "./engine-setup.js";
import { withLegacyStats } from "./legacy-stats.js";

/** Runs a `Node` and a `LegacyBridge`, and presents the members of both as one list. */
export class NativeEngine extends Engine {
  readonly native: Node;
  readonly onCall: CallHandler = (call, respond) => this.bridge.driver.onCall(call, respond);
  protected readonly bridge: LegacyBridge;
  protected readonly driver: NativeDriver;
  /**
   * The count of member list exchanges that had found both lists identical, taken when the latest member joined. If the
   * count has risen since, our list has matched another member's list after that join.
   */
  #matchesBefore = 0;
  #hasMatched = false;

  constructor(setup: EngineSetup, newMesh: NewMesh) {
    super(setup);
    this.native = this.#newNode();
    this.bridge = new LegacyBridge(setup, this.native, () => this.driver.drain());
    this.driver = this.#newDriver(newMesh);
  }

  get self() {
    return this.native.self;
  }

  get fingerprint() {
    return this.native.fingerprint;
  }

  get warnings() {
    return this.native.warnings(this.now);
  }

  get listSize() {
    // The native and the legacy core both count this peer, so subtract one.
    return this.native.liveCount + this.bridge.core.liveCount - 1;
  }

  override get isAlone(): boolean {
    return this.native.isAlone && this.bridge.core.liveCount === 1;
  }

  override get isListComplete(): boolean {
    this.#hasMatched ||= this.native.matchCount > this.#matchesBefore;
    return this.#hasMatched || (this.native.isAlone && !this.bridge.isSearching);
  }

  get hasLeft() {
    return this.native.hasLeft && this.bridge.core.hasLeft;
  }

  members() {
    return [...this.native.members("live"), ...this.bridge.shown(this.bridge.core.members("live"))];
  }

  details(): readonly MemberDetail[] {
    const legacy = this.bridge.shown(this.bridge.core.details(this.clockOffset.offsetMs));
    const native = this.native.details(this.clockOffset.offsetMs);
    return legacy.length === 0 ? native : [...native, ...legacy].sort(compareDetails);
  }

  detail(address: string) {
    const legacy = this.bridge.core.detail(address, this.clockOffset.offsetMs);
    if (legacy && this.bridge.isShown(legacy)) return legacy;
    return this.native.detail(address, this.clockOffset.offsetMs);
  }

  remembers(address: string): boolean {
    return this.native.remembers(address) || this.bridge.core.remembers(address);
  }

  watchersOf(address: string) {
    return this.native.watchersOf(address);
  }

  stats() {
    const stats = withLegacyStats(this.bridge.driver, this.nativeStats());
    // The native and the legacy protocol each have their own dead members and connections, so the reported limits are
    // the sums for both.
    const { maxDeadMembers, maxConnections, maxLinks } = this.setup.options.limits;
    const deadMembers = { length: stats.deadMembers, limit: 2 * maxDeadMembers };
    const connections = { length: stats.connections, limit: maxConnections + maxLinks };
    return { ...stats, queues: { ...stats.queues, deadMembers, connections } };
  }

  start(): void {
    this.driver.drain();
    this.bridge.driver.drain();
  }

  addSeed(seed: string): boolean {
    const isAdded = this.native.addSeed(seed, this.now);
    this.driver.drain();
    return isAdded;
  }

  forget(address: string): void {
    this.bridge.core.forget(address);
    this.native.forget(address, this.now);
    this.driver.drain();
  }

  updateInfo(info: PeerInfo): void {
    this.native.updateInfo(info, this.now);
    this.bridge.onInfo(info);
    this.driver.drain();
  }

  reject(reason: RejectionReason, from: string): void {
    this.driver.reject(reason, from);
  }

  checkWake(): void {
    this.driver.checkWake();
    this.bridge.driver.checkWake();
  }

  stop(): void {
    this.driver.stop();
    this.bridge.driver.stop();
  }

  /** Announces the leave in the native and the legacy protocol concurrently, so that each gets the full timeout. */
  protected announceLeave(now: number): void {
    this.bridge.core.leave(now);
    this.native.leave(now);
    this.driver.drain();
    if (this.bridge.core.liveCount > 1) this.bridge.driver.drain();
  }

  protected stepsOf(address: string) {
    return [...this.native.explain(address), ...this.bridge.driver.history.of(address)];
  }

  protected kept(now: number) {
    const { core } = this.bridge;
    return {
      version: Math.max(this.native.own.version, core.own.version),
      members: [...this.native.keptMembers(now), ...core.keptMembers(now)],
    };
  }

  #newNode(): Node {
    const { address, options, environment, beginning, nativeBase: base, observer } = this.setup;
    const { cluster, info, limits, timing, probeTimeoutMs } = options;
    const { random, uniqueId } = environment;
    const systemMs = startGeneration(environment.wallClockMs());
    const legacyPeers = () => this.bridge?.addressesForHello() ?? [];
    const settings = { address, cluster, info, limits, timing, probeTimeoutMs, ...beginning };
    return new Node(
      { ...settings, systemMs, legacyPeers, random, uniqueId, base, observer },
      this.now,
    );
  }

  #newDriver(newMesh: NewMesh) {
    const { options, environment, listener, accounts, isAllowed, nativeCodec: codec } = this.setup;
    const { limits, logger, allow, isSeedDialectOff } = options;
    const core = this.native;
    const membership = this.#membership(core);
    return new NativeDriver({
      core,
      legacy: this.bridge,
      environment,
      codec,
      limits,
      logger,
      accounts,
      isSeedDialectOff,
      admission: { isSecure: options.tls !== undefined, isAllowed, allow },
      newMessages: (links, maxUnsentBytes) =>
        newMesh({ links, maxUnsentBytes, membership, isAllowed, process: core.process }),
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
    if (event.type === "member-joined" && isWitness(event.member.info))
      this.#matchesBefore = this.native.matchCount;
    this.setup.listener.onMemberEvent(this.bridge.combined(event));
    if (event.type !== "member-failed" && event.type !== "member-left") return;
    const status = event.type === "member-left" ? "left" : "failed";
    this.driver.messages.onMemberDead(event.member.address, status);
    this.bridge.onNativeDead(event.member.address);
  }

  #membership(native: Node): Membership {
    return {
      address: this.address,
      generation: () => native.own.generation,
      generationOf: (address) => native.recordOf(address)?.generation ?? 0,
      endedGenerationOf: (address) => native.endedGenerationOf(address),
      capabilitiesOf: (address) => native.capabilities.of(address),
      liveMembers: () => native.capabilities.live(),
      overlay: () => native.graph.overlay(),
      wallMs: (now) => native.wallMs(now),
      commonMs: (now) => native.commonMs(now),
      neighbours: () => native.graph.neighbours(),
      statusOf: (address) => {
        if (native.lists(address)) return "live";
        const member = this.detail(address);
        if (member === undefined) return "unknown";
        return member.status === "live" ? "legacy" : member.status;
      },
    };
  }
}
