// Defines the operations of a peer's membership engine, and the table that describes how to proxy them to a worker
// thread.

import { Histogram } from "../../base/core/histogram.js";
import type { Fingerprint } from "../../base/core/members/fingerprint.js";
import type { PeerInfo } from "../../base/core/members/record.js";
import { NodeCounters } from "../../base/core/node-counters.js";
import type { RejectionReason } from "../../base/core/rejection.js";
import { newRejectedCounts } from "../../base/core/rejection.js";
import { newExchangeOutcomes } from "../../membership/core/detection/pending-probes.js";
import {
  type KeptMember,
  keptMembers,
  type Snapshot,
} from "../../membership/core/discovery/snapshot.js";
import type { LinkDetail } from "../../membership/core/links/link-details.js";
import type { Node } from "../../membership/core/node.js";
import type { CrashLoop } from "../../membership/core/table/crash-history.js";
import type { TimedStep } from "../../membership/core/table/history.js";
import type { Member, MemberDetail } from "../../membership/core/table/member.js";
import { ClockOffset } from "../../membership/driver/clock-offset.js";
import { FrameCounters } from "../../membership/driver/frame-counters.js";
import type { NativeDriver } from "../../membership/driver/native-driver.js";
import type { CallHandler, LinkService } from "../../transport/transport.js";
import type { EngineSetup } from "./engine-setup.js";
import type { ExplainedStep } from "./explained-step.js";
import { type EngineStats, queuesOf } from "./stats.js";

/**
 * How the main thread's proxy performs an engine operation when the engine runs in a worker thread:
 * - `read` queries the worker each time;
 * - `cached` reuses the answer until the worker reports a change;
 * - `write` is sent to the worker, and is a no-op after the engine has stopped.
 *
 * Reads still work after the stop, from a copy of the final state. A read must therefore take either no argument or a
 * member's address. `fallback` is the result when the copy has no value, or a write is skipped.
 */
export type Operation<Field> = [Field] extends [(...argv: infer Argv) => infer Result]
  ?
      | ([] extends Argv ? { kind: "read" | "cached" } : never)
      | (Argv extends [string] ? { kind: "read"; isPerMember: true; fallback: Result } : never)
      | (undefined extends Result ? { kind: "write" } : { kind: "write"; fallback: Result })
  : { kind: "read" | "cached"; isProperty: true };

export const OPERATIONS = {
  self: { kind: "cached", isProperty: true },
  isAlone: { kind: "cached", isProperty: true },
  whyUnlisted: { kind: "cached", isProperty: true },
  isUnanswered: { kind: "cached", isProperty: true },
  isListComplete: { kind: "cached", isProperty: true },
  warnings: { kind: "read", isProperty: true },
  healthScore: { kind: "read", isProperty: true },
  members: { kind: "read" },
  details: { kind: "read" },
  linkDetails: { kind: "read" },
  crashLoops: { kind: "read" },
  unreachableByWarning: { kind: "read" },
  stats: { kind: "read" },
  snapshot: { kind: "read" },
  detail: { kind: "read", isPerMember: true, fallback: undefined },
  watchersOf: { kind: "read", isPerMember: true, fallback: [] },
  explain: { kind: "read", isPerMember: true, fallback: [] },
  start: { kind: "write" },
  addSeed: { kind: "write", fallback: false },
  askLinks: { kind: "write" },
  forget: { kind: "write" },
  unlist: { kind: "write" },
  updateInfo: { kind: "write" },
  leave: { kind: "write" },
  stop: { kind: "write" },
} as const satisfies { [Name in keyof Engine]?: Operation<Engine[Name]> };

export type OperationName = keyof typeof OPERATIONS;

/**
 * The part of the engine that the rest of a peer may use. It consists of the operations in `OPERATIONS`, which can be
 * proxied to a worker thread, and a few that the main thread answers without the worker.
 */
export type EngineApi = Pick<
  Engine,
  OperationName | "address" | "mayOwn" | "capabilitiesOf" | "checkWake"
>;

/**
 * Runs a peer's membership protocol. Queries that only the native protocol supports return empty results in a legacy
 * engine.
 */
export abstract class Engine {
  readonly address: string;
  abstract readonly native: Node | undefined;
  abstract readonly self: Member;
  abstract readonly fingerprint: Fingerprint;
  /** The number of live members, this peer included. */
  abstract readonly listSize: number;
  /** Problems that an operator has to fix. */
  abstract readonly warnings: readonly string[];
  abstract readonly hasLeft: boolean;
  /** Handles inbound gRPC calls, except those that open a link. */
  abstract readonly onCall: CallHandler;
  isLeaving = false;
  protected abstract readonly driver: NativeDriver | undefined;
  protected readonly setup: EngineSetup;
  protected readonly clockOffset: ClockOffset;
  readonly #startedAtMs: number;

  constructor(setup: EngineSetup) {
    this.setup = setup;
    this.address = setup.address;
    this.clockOffset = new ClockOffset(setup.environment);
    this.#startedAtMs = this.now;
  }

  /** The live members, this peer first. */
  abstract members(): readonly Member[];
  /** All known members, dead ones included: this peer first, then by address. */
  abstract details(): readonly MemberDetail[];
  abstract detail(address: string): MemberDetail | undefined;
  abstract remembers(address: string): boolean;
  abstract watchersOf(address: string): readonly string[];
  abstract stats(): EngineStats;
  abstract start(): void;
  /** Adds a seed. Returns false if there are already too many seeds. */
  abstract addSeed(seed: string): boolean;
  /** Removes a dead member from the list. */
  abstract forget(address: string): void;
  abstract updateInfo(info: PeerInfo): void;
  /** Counts and logs rejected input. */
  abstract reject(reason: RejectionReason, from: string): void;
  /**
   * Sets a fallback timer if the membership protocol's own timer is long overdue and may never fire. Call this whenever
   * the application reads the peer's state.
   */
  abstract checkWake(): void;
  abstract stop(): void;
  protected abstract announceLeave(now: number): void;
  protected abstract stepsOf(address: string): readonly TimedStep[];
  /** Returns our own record's version and the members, to be saved in the snapshot file. */
  protected abstract kept(now: number): { version: number; members: KeptMember[] };

  /** Accepts inbound links. */
  get links(): LinkService | undefined {
    return this.driver?.service;
  }

  /** Whether no other member is listed, except one-off members. */
  get isAlone(): boolean {
    return this.listSize === 1;
  }

  /**
   * Whether our member list is considered complete. It becomes true, and stays true, when our list matches another
   * member's list and no member has been added since that comparison. It is also true if no other member speaks the
   * native protocol and the search for one through legacy peers has ended, because there is then no list to compare
   * with.
   */
  get isListComplete(): boolean {
    return true;
  }

  /** Why the other members do not list this peer, if that is known. */
  get whyUnlisted(): string | undefined {
    const { native } = this;
    if (native?.hasYielded === true) {
      return "another process uses this peer's address, and keeps it: give one of them another address";
    }
    if (native === undefined || native.own.status === "live" || native.isLeaving) return undefined;
    return "the others have declared it failed several times lately: it comes back by itself, within minutes";
  }

  /** Whether this peer hears from no member, although it still lists some. */
  get isUnanswered(): boolean {
    return this.native?.isUnanswered === true;
  }

  /** Stops listing a member that does not answer, until it does again. */
  unlist(address: string, reason: string): void {
    this.native?.unlist(address, reason, this.now);
    this.driver?.drain();
  }

  /** Lifeguard's local health score: 0 is good, 8 is worst. */
  get healthScore(): number {
    return this.native?.healthScore ?? 0;
  }

  /** Whether the member may be chosen as the owner of keys. In the native protocol, legacy peers may not. */
  mayOwn(address: string): boolean {
    return this.native === undefined || this.capabilitiesOf(address) !== 0;
  }

  /**
   * The optional protocol features that a member supports, as a sum of `CAPABILITIES` flags. Returns 0 for an address
   * that is not a live member of the native protocol.
   */
  capabilitiesOf(address: string): number {
    return this.native?.capabilities.of(address) ?? 0;
  }

  linkDetails(): readonly LinkDetail[] {
    return this.native?.links(this.now) ?? [];
  }

  /** The members that are in a crash loop. */
  crashLoops(): readonly CrashLoop[] {
    return this.native?.crashLoops(this.now) ?? [];
  }

  /** Maps each entry of `warnings` about an unreachable member to that member's address. */
  unreachableByWarning(): ReadonlyMap<string, string> {
    return this.native?.unreachableByWarning() ?? new Map();
  }

  /** Asks a member for its links. The listener receives the result under `id`. */
  askLinks(id: number, address: string, timeoutMs: number): void {
    this.native?.askLinks(id, address, timeoutMs, this.now);
    this.driver?.drain();
  }

  explain(address: string): readonly ExplainedStep[] {
    const { offsetMs } = this.clockOffset;
    return [...this.stepsOf(address)]
      .sort((a, b) => a.atMs - b.atMs)
      .map((step) => ({ ...step, at: Math.round(step.atMs + offsetMs) }));
  }

  snapshot(): Snapshot {
    const { native, now } = this;
    const { beginning, options } = this.setup;
    const { version, members } = this.kept(now);
    return {
      generation: (native?.own ?? beginning).generation,
      version,
      savedAt: Math.floor(native?.wallMs(now) ?? beginning.wallMs + (now - this.#startedAtMs)),
      members: keptMembers(members, options.limits.maxFormerMembers),
      clusterIds: native?.keptClusterIds,
    };
  }

  leave(): void {
    this.isLeaving = true;
    this.announceLeave(this.now);
  }

  protected get now(): number {
    return this.setup.environment.now();
  }

  protected nativeStats() {
    const { native, driver, listSize: members } = this;
    const { options, environment } = this.setup;
    const { links = 0, rumors = 0, dead = 0, seeds = 0, candidates = 0 } = native?.sizes ?? {};
    const connections = environment.transport.connectionCount;
    const held = { deadMembers: dead, candidates, connections, seeds, links };
    const { unsentBytes = 0, maxUnsentBytes = options.limits.maxUnsentBytes } = driver?.links ?? {};
    const limits = { ...options.limits, maxUnsentBytes };
    return {
      ...(native?.counters ?? new NodeCounters()),
      ...(driver?.traffic ?? new FrameCounters()).figures,
      ...held,
      exchanges: native?.exchangeOutcomes ?? newExchangeOutcomes(),
      roundTrips: native?.roundTrips ?? new Histogram().figures,
      arrivals: native?.arrivals ?? new Histogram().figures,
      healthScore: this.healthScore,
      liveMembers: members,
      queues: queuesOf(limits, { ...held, members, rumors, unsentBytes }),
      rejected: driver?.rejected ?? newRejectedCounts(),
    };
  }
}

/** The part of the peer's statistics that the native protocol provides. */
export type NativeStats = ReturnType<Engine["nativeStats"]>;
