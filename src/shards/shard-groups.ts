// Manages all shard sets and singletons (groups) of one peer. It tracks their holders across the cluster, runs the
// groups whose shards this peer can hold, and hands those shards over when the peer leaves.

import * as v from "valibot";
import { GossipError, stopped } from "../base/core/errors.js";
import { keepContext } from "../base/empty-context.js";
import { typeText, unlessString } from "../base/input/wrong-input.js";
import { SILENT_LOGGER } from "../base/logger.js";
import { pause, withTimeout } from "../base/time/timeouts.js";
import { Waits } from "../base/time/waits.js";
import type { StandardSchema } from "../base/values/standard-schema.js";
import type { MemberEvent } from "../membership/core/table/member.js";
import { ONCE_SUPPLIED } from "../mesh/core/confirmation.js";
import type { Service } from "../mesh/core/service.js";
import type { Feature, FeatureContext, FeatureFacts, LeaveSteps } from "../mesh/feature.js";
import type { PeerRegistry } from "../registry/peer-registry.js";
import { checkTimeout, type Requests } from "../requests/requests.js";
import type { PeerVoters } from "../voters/peer-voters.js";
import type { Standing } from "./core/shard-candidate.js";
import { ShardDirectory } from "./core/shard-directory.js";
import { CANDIDATES_TABLE, CLAIMS_TABLE, type GroupId } from "./core/shard-entries.js";
import { CutShutdowns } from "./cut-shutdowns.js";
import type { FailedMembers } from "./failed-members.js";
import { PIECE_REQUEST, PIECE_SCHEMA, type PieceRequest } from "./hand-over.js";
import { ReplaceableGroup } from "./replaceable-group.js";
import { groupText } from "./shard-faults.js";
import { type HostedGroup, ShardHost } from "./shard-host.js";
import { type ShardStats, statsOf } from "./shard-stats.js";

const MAX_NAME_LENGTH = 128;
const MAX_KEPT_LOSSES = 8;
/** A warning is logged if hot-reloaded code has waited this long for the replaced code to end. */
const SLOW_REPLACEMENT_MS = 2_000;
export const DEFAULT_TIMEOUT_MS = 30_000;

/** The request with which a caller notifies a shard's future holder that it is waiting for the shard. */
export const NEED_REQUEST = "gossip/shard-needed";
const NEED_SCHEMA: StandardSchema<Need> = v.object({
  group: v.string(),
  shard: v.number(),
  withinMs: v.number(),
  hasSignal: v.optional(v.boolean()),
});

export interface Need {
  readonly group: string;
  readonly shard: number;
  readonly withinMs: number;
  readonly hasSignal?: boolean | undefined;
}

/** Options that {@link Peer.shards} and {@link Peer.singleton} share. */
export interface HoldingOptions {
  /**
   * The timeout, in milliseconds, for each step of moving a shard or singleton to another member. The steps are `open`,
   * the wait for running handlers, `close`, the wait for a singleton's function to end, and the wait for a successor.
   * Default 30,000; 1 to 3,600,000.
   */
  readonly timeoutMs?: number | undefined;
  /**
   * Called with each error: SHARD_FAILED, STATE_LOST, LEASE_FAILED, REGISTRY_FULL, or INVALID_OPTION if members
   * disagree on `count`. Errors also go to the peer's logger. Without `onError` and without a logger, they become
   * process warnings.
   */
  readonly onError?: ((error: GossipError) => void) | undefined;
}

/** The parts of a peer that shards use. */
export interface GroupsContext extends FeatureContext {
  readonly registry: PeerRegistry;
  readonly voters: PeerVoters;
  readonly requests: Requests;
  readonly failed: FailedMembers;
  /** A stall shorter than this cannot make other members declare this peer failed. */
  readonly stallMs: number;
  standing(): Standing;
  /** Called when this peer first offers to hold a store, a set of shards or a singleton. */
  onFirstShare(): void;
}

/** The statistics about shards and singletons in {@link Peer.stats}. */
export interface ShardFigures {
  /** The number of shards and singletons that are open at this peer. */
  readonly shardsOpen: number;
  /** The number of moves of shards and singletons that this peer has seen, anywhere in the cluster. */
  readonly shardMoves: number;
  /** The number of errors that this peer's shards, singletons and stores have reported. */
  readonly shardFaults: number;
  /** The number of reported errors about lost state, from shards, singletons and stores. */
  readonly stateLosses: number;
}

/** The shards and singletons of one peer. */
export class ShardGroups implements Feature, Service {
  /**
   * Tells the message layer not to update the other protocol services when this service's timer fires. This service
   * makes all its changes through the registry, and the registry triggers those updates itself.
   */
  readonly timesOutAlone = true;
  readonly context: GroupsContext;
  readonly directory: ShardDirectory;
  /**
   * The pending waits for a condition: requests that wait for their shard to have a holder, and a leave that waits for
   * those requests to complete.
   */
  readonly waits: Waits;
  readonly cutShutdowns: CutShutdowns = new CutShutdowns((address) =>
    this.context.mesh.context.membership.statusOf(address),
  );
  /** Whether this peer has offered to hold a store, a set of shards or a singleton. */
  hasShare = false;
  readonly #hosts = new Map<GroupId, ShardHost>();
  /**
   * The `ShardHost` objects that a hot reload has created, but that are not active yet. Each moves to `#hosts` when the
   * group's previous `ShardHost` has ended.
   */
  readonly #replacements = new Map<GroupId, ShardHost>();
  readonly #replaceables = new WeakMap<object, ReplaceableGroup>();
  readonly #stopped = new AbortController();
  #requestCount = 0;
  readonly #latestLosses: { readonly message: string; readonly at: number }[] = [];
  #losses = 0;
  #faults = 0;
  #hasLeft = false;
  #isLeaving = false;

  readonly leave: LeaveSteps = {
    handOver: (onDone) => {
      this.#isLeaving = true;
      if (this.#publicHosts.length === 0 && this.#requestCount === 0) onDone();
      else void this.#handOver().then(onDone);
    },
  };

  /** Calls `build` when another member offers to hold shards, so that the directory sees every entry. */
  static expect({ registry }: Pick<GroupsContext, "registry">, build: () => ShardGroups): void {
    registry.core.expect([CANDIDATES_TABLE, CLAIMS_TABLE], build);
  }

  constructor(context: GroupsContext) {
    context.failed.onGraceEnded = () => {
      for (const host of this.#hosts.values()) host.onChanged(undefined);
    };
    this.context = context;
    this.waits = new Waits(context.environment);
    this.directory = new ShardDirectory(context.registry.core, (group, shard) => {
      this.#hosts.get(group)?.onChanged(shard);
      this.waits.checkSoon();
    });
    context.mesh.add(this);
  }

  /** Aborted when the peer stops. */
  get stopped(): AbortSignal {
    return this.#stopped.signal;
  }

  get isLeaving(): boolean {
    return this.#isLeaving;
  }

  get figures(): ShardFigures {
    let shardsOpen = 0;
    for (const [, host] of this.#publicHosts) shardsOpen += host.shards.size;
    const counts = { shardFaults: this.#faults, stateLosses: this.#losses };
    return { shardsOpen, shardMoves: this.directory.moves, ...counts };
  }

  get warnings(): string[] {
    return [...this.#hosts.values()].flatMap((host) => host.warning ?? []);
  }

  describe(): FeatureFacts {
    return { losses: this.#latestLosses };
  }

  stats(): readonly ShardStats[] {
    const { environment } = this.context;
    const wallOffsetMs = environment.wallClockMs() - environment.now();
    return [...this.directory.groups]
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .flatMap(([group, view]) => {
        const count = this.directory.countOf(group);
        return count === undefined ? [] : (statsOf(group, view, count, wallOffsetMs) ?? []);
      });
  }

  /**
   * Validates the name of a shard set or singleton, and returns its group id.
   *
   * @throws GossipError INVALID_OPTION
   */
  groupOf(kind: string, name: string): GroupId {
    const isName = typeof name === "string" && name !== "" && name.length <= MAX_NAME_LENGTH;
    if (isName && name.isWellFormed()) return `${kind}/${name}`;
    throw new GossipError(
      "INVALID_OPTION",
      `the name must be a string of 1 to ${MAX_NAME_LENGTH} characters${unlessString(name)}`,
    );
  }

  /**
   * Registers this peer as a possible holder of the group's shards.
   *
   * @throws GossipError INVALID_OPTION or STOPPED
   */
  host<State>(
    group: GroupId,
    count: number,
    { timeoutMs: givenMs = DEFAULT_TIMEOUT_MS, onError }: HoldingOptions,
    lifecycle: Omit<HostedGroup<State>, "group" | "count" | "timeoutMs" | "report">,
  ): ShardHost<State> {
    const timeoutMs = checkTimeout(givenMs);
    if (onError !== undefined) checkFunction("onError", onError);
    if (this.#isLeaving) throw stopped();
    const earlier = this.#hosts.get(group);
    if (earlier !== undefined && !this.context.mayReplace()) {
      throw new GossipError(
        "INVALID_OPTION",
        `this peer already runs ${groupText(group)}: stop that first`,
      );
    }
    if (!this.hasShare) this.#begin();
    const listener = onError && !lifecycle.isInternal ? keepContext(onError) : onError;
    const report = (error: GossipError): void => this.report(error, listener);
    const hosted = { ...lifecycle, group, count, timeoutMs, report };
    if (earlier !== undefined) return this.#replace(earlier, hosted) as ShardHost<State>;
    const host = this.#newHost(hosted);
    this.#hosts.set(group, host);
    return host as ShardHost<State>;
  }

  /**
   * Whether a hot reload has registered the group again, and the new code is waiting for the old code to hand over its
   * shards.
   */
  isReplacing(group: GroupId): boolean {
    return this.#replacements.has(group);
  }

  /** Hands over the shards of one group, and withdraws this peer as a possible holder of them. */
  async end(group: GroupId, host: Pick<ShardHost, "end" | "stop">): Promise<void> {
    if (this.#replacements.get(group) === host) this.#dropReplacement(group);
    const replaceable = this.#replaceables.get(host);
    if (replaceable !== undefined) replaceable.isEnding = true;
    await host.end();
    // Wait twice for all members to confirm that they have this peer's latest registry entries. After the first round
    // trip, every member has stopped sending shard requests to this peer. After the second, every member has received
    // our refusals of the requests that were still in flight.
    const { registry, environment, leaveTimeoutMs } = this.context;
    await withTimeout(environment, leaveTimeoutMs, this.#stopped.signal, async (signal) => {
      await registry.confirmed({ signal }, { spares: ONCE_SUPPLIED });
      await registry.confirmed({ signal }, { spares: ONCE_SUPPLIED });
    }).catch(() => {});
    host.stop(stopped());
    if (this.#hosts.get(group) !== host) return;
    this.#hosts.delete(group);
    const replacement = this.#replacements.get(group);
    if (replacement === undefined) return;
    this.#replacements.delete(group);
    this.#hosts.set(group, replacement);
    replacement.wake();
  }

  /**
   * Counts a request to a shard, so that a leave waits for it.
   *
   * @throws GossipError STOPPED
   */
  onRequestStart(): void {
    // Keep accepting requests while handlers are running, because a handler that the leave waits for may still need a
    // shard.
    const { requests } = this.context;
    if ((this.#hasLeft && !requests.handlers.isWorking) || this.#stopped.signal.aborted)
      throw stopped();
    this.#requestCount += 1;
  }

  onRequestEnd(): void {
    this.#requestCount -= 1;
    if (this.#hasLeft) this.waits.checkSoon();
  }

  onMemberEvent(event: MemberEvent): void {
    this.cutShutdowns.onMemberEvent(event, this.context.environment.now());
  }

  onStandingChanged(): void {
    for (const host of this.#hosts.values()) host.wake();
  }

  /** Resolves when the shards that belong at other members have moved there, or have stopped making progress. */
  async handedOver(): Promise<void> {
    await Promise.all([...this.#hosts.values()].map((host) => host.handedOver()));
  }

  /** Waiting for a slow handler would lose the state of its whole shard. */
  abandonHandlers(): void {
    const reason = new Error("the time for requests in a shutdown is over");
    for (const host of this.#hosts.values()) host.shards.abandonHandlers(reason);
  }

  /**
   * Hands over all of the application's shards and singletons. The shards of other features, such as stores, stay open,
   * because the application may need them until it has shut down.
   */
  async endAll(): Promise<void> {
    for (const group of this.#replacements.keys()) this.#dropReplacement(group);
    await Promise.all(this.#publicHosts.map(([group, host]) => this.end(group, host)));
  }

  report(
    error: GossipError,
    onError: HoldingOptions["onError"],
    isLoss = error.code === "STATE_LOST",
  ): void {
    const { callbacks, logger } = this.context;
    this.#faults += 1;
    if (isLoss) {
      this.#losses += 1;
      const loss = { message: error.message, at: this.context.environment.wallClockMs() };
      if (this.#latestLosses.push(loss) > MAX_KEPT_LOSSES) this.#latestLosses.shift();
    }
    logger.error({ code: error.code }, error.message, error.code);
    if (onError !== undefined) void callbacks.run("onError", () => onError(error), logger);
    else if (logger === SILENT_LOGGER) process.emitWarning(error);
  }

  update(now: number): void {
    for (const host of this.#hosts.values()) host.update(now);
  }

  nextAtMs(): number {
    let atMs = Number.POSITIVE_INFINITY;
    for (const host of this.#hosts.values()) atMs = Math.min(atMs, host.nextAtMs);
    return atMs;
  }

  stop(): void {
    this.#stopped.abort(stopped());
    this.waits.stop();
    for (const group of this.#replacements.keys()) this.#dropReplacement(group);
    for (const host of this.#hosts.values()) host.stop(this.#stopped.signal.reason);
  }

  get #publicHosts(): [GroupId, ShardHost][] {
    return [...this.#hosts].filter(([, host]) => !host.isInternal);
  }

  #newHost(hosted: HostedGroup<unknown>): ShardHost {
    const context = {
      ...this.context,
      directory: this.directory,
      cutShutdowns: this.cutShutdowns,
    };
    if (!this.context.mayReplace() || hosted.isInternal) return new ShardHost(context, hosted);
    const replaceable = new ReplaceableGroup(hosted);
    const host = new ShardHost(context, replaceable.hosted);
    this.#replaceables.set(host, replaceable);
    return host;
  }

  /**
   * After a hot reload, reopens the group's shards with the new callbacks. If the existing `ShardHost` cannot use them,
   * a new `ShardHost` starts after the existing one has ended.
   */
  #replace(earlier: ShardHost, hosted: HostedGroup<unknown>): ShardHost {
    const { group } = hosted;
    this.context.logger.info({ replaced: group }, `replaced ${groupText(group)}`);
    this.#warnIfSlow(group, earlier);
    const latest = this.#replacements.get(group) ?? earlier;
    if (this.#replaceables.get(latest)?.replace(hosted)) {
      latest.reopen();
      return latest;
    }
    const replacement = this.#newHost(hosted);
    this.#dropReplacement(group);
    this.#replacements.set(group, replacement);
    void this.end(group, earlier);
    return replacement;
  }

  #warnIfSlow(group: GroupId, earlier: ShardHost): void {
    const { logger, environment } = this.context;
    const message = `the new code of ${groupText(group)} waits for the replaced code to end, up to its timeoutMs: make that code end when its signal aborts`;
    void pause(environment, SLOW_REPLACEMENT_MS, this.stopped).then(() => {
      const isClosing = this.#replaceables.get(earlier)?.isClosing;
      if (isClosing && !this.stopped.aborted) logger.warn({}, message);
    });
  }

  #dropReplacement(group: GroupId): void {
    this.#replacements.get(group)?.stop(stopped());
    this.#replacements.delete(group);
  }

  /**
   * Hands over the application's shards and singletons, and then waits up to `leaveTimeoutMs` for the shard requests
   * that this peer has made to complete. Never rejects.
   */
  async #handOver(): Promise<void> {
    await this.endAll();
    this.#hasLeft = true;
    const timeoutMs = this.context.leaveTimeoutMs;
    await this.waits.until(() => this.#requestCount === 0, { timeoutMs }, String).catch(() => {});
  }

  #begin(): void {
    this.hasShare = true;
    this.context.onFirstShare();
    this.context.requests.handlers.add(
      PIECE_REQUEST,
      { schema: PIECE_SCHEMA },
      (request: PieceRequest, { from, signal }) =>
        this.#hosts.get(request.group as GroupId)?.give(from, request, signal),
    );
    this.context.requests.handlers.add(NEED_REQUEST, { schema: NEED_SCHEMA }, (need: Need) => {
      this.context.join.fitSafelyInto(need.hasSignal === true ? 0 : need.withinMs);
      this.#hosts.get(need.group as GroupId)?.onNeeded(need.shard, need.withinMs);
    });
  }
}

/**
 * Checks that the option or argument called `name` is a function.
 *
 * @throws GossipError INVALID_OPTION
 */
export function checkFunction(name: string, value: unknown): void {
  if (typeof value !== "function")
    throw new GossipError("INVALID_OPTION", `${name} must be a function, not ${typeText(value)}`);
}
