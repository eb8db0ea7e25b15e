// All shards and singletons of one peer: their directory, the groups that it is a candidate for, and their end.

import type { Callbacks } from "../base/callbacks.js";
import { GossipError } from "../base/core/errors.js";
import { SILENT_LOGGER } from "../base/logger.js";
import { withTimeout } from "../base/timeouts.js";
import { Waits } from "../base/waits.js";
import type { MessagesDriver } from "../mesh/messages-driver.js";
import type { PeerStats } from "../peer/engine/stats.js";
import type { ResolvedOptions } from "../peer/options/options.js";
import { checkTimeout, type Requests } from "../requests/requests.js";
import type { Environment } from "../transport/host/environment.js";
import type { Standing } from "./core/shard-candidate.js";
import { ShardDirectory } from "./core/shard-directory.js";
import type { GroupId, GroupKind } from "./core/shard-entries.js";
import { PIECE_REQUEST, PIECE_SCHEMA, type PieceRequest } from "./hand-over.js";
import type { ShardLifecycle } from "./open-shards.js";
import { groupText } from "./shard-faults.js";
import { ShardHost } from "./shard-host.js";
import { type ShardStats, statsOf } from "./shard-stats.js";

const MAX_NAME_LENGTH = 128;
const DEFAULT_TIMEOUT_MS = 30_000;

/** Options that {@link Peer.shards} and {@link Peer.singleton} share. */
export interface HoldingOptions {
  /**
   * The limit for each step of a move: `open`, the running handlers, `close`, the end of a singleton's function,
   * and the wait for a successor. Default 30,000; 1 to 3,600,000.
   */
  readonly timeoutMs?: number | undefined;
  /**
   * Gets each fault: SHARD_FAILED, STATE_LOST, LEASE_FAILED, or INVALID_OPTION if members disagree on `count`.
   * Faults also go to the peer's logger. With neither, they become process warnings.
   */
  readonly onError?: ((error: GossipError) => void) | undefined;
}

/** The parts of a peer that shards use. */
export interface GroupsContext {
  readonly address: string;
  readonly environment: Environment;
  readonly options: ResolvedOptions;
  readonly callbacks: Callbacks;
  /** Undefined with `failureDetection: "immediate"`. */
  readonly driver: MessagesDriver | undefined;
  readonly requests: Requests;
  standing(): Standing;
  /** From now on `standing` must learn when the member list is complete. */
  onFirstHost(): void;
}

/** The shards and singletons of one peer. */
export class ShardGroups {
  readonly context: GroupsContext;
  readonly directory: ShardDirectory;
  /** Requests that wait for a holder, and a leave that waits for requests. */
  readonly waits: Waits;
  readonly #hosts = new Map<GroupId, ShardHost>();
  readonly #stopped = new AbortController();
  #requestCount = 0;
  #faults = 0;
  #hasHosted = false;
  #hasLeft = false;
  #isLookDue = false;
  #leaving: Promise<void> | undefined;

  constructor(context: GroupsContext) {
    this.context = context;
    this.waits = new Waits(context.environment);
    this.directory = new ShardDirectory(context.driver?.core.registry, (group, shard) => {
      this.#hosts.get(group)?.onChanged(shard);
      this.#lookSoon();
    });
  }

  /** Whether a leave has to hand over shards, or to wait for requests to them. */
  get isInUse(): boolean {
    return this.#hosts.size > 0 || this.#requestCount > 0;
  }

  /** Aborted when the peer stops. */
  get stopped(): AbortSignal {
    return this.#stopped.signal;
  }

  get figures(): Pick<PeerStats, "shardsOpen" | "shardMoves" | "shardFaults"> {
    let shardsOpen = 0;
    for (const host of this.#hosts.values()) shardsOpen += host.shards.size;
    return { shardsOpen, shardMoves: this.directory.moves, shardFaults: this.#faults };
  }

  stats(): readonly ShardStats[] {
    const { environment } = this.context;
    const wallOffsetMs = environment.wallClockMs() - environment.now();
    return [...this.directory.groups]
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .flatMap(([group, view]) => {
        const count = this.directory.countOf(group);
        return count === undefined ? [] : statsOf(group, view, count, wallOffsetMs);
      });
  }

  /** @throws GossipError INVALID_OPTION */
  groupOf(kind: GroupKind, name: string): GroupId {
    this.context.requests.checkAskable();
    const isName = typeof name === "string" && name !== "" && name.length <= MAX_NAME_LENGTH;
    if (isName && name.isWellFormed()) return `${kind}/${name}`;
    throw new GossipError(
      "INVALID_OPTION",
      `the name must be a string of 1 to ${MAX_NAME_LENGTH} characters`,
    );
  }

  /**
   * Makes this peer a candidate.
   *
   * @throws GossipError INVALID_OPTION or STOPPED
   */
  host<State>(
    group: GroupId,
    count: number,
    { timeoutMs = DEFAULT_TIMEOUT_MS, onError }: HoldingOptions,
    lifecycle: Omit<ShardLifecycle<State>, "timeoutMs">,
  ): ShardHost<State> {
    const { driver, options } = this.context;
    checkTimeout(timeoutMs);
    if (onError !== undefined) checkFunction("onError", onError);
    if (this.#leaving !== undefined || driver === undefined) throw stopped();
    if (this.#hosts.has(group)) {
      throw new GossipError(
        "INVALID_OPTION",
        `this peer already runs ${groupText(group)}: stop that first`,
      );
    }
    if (!this.#hasHosted) this.#begin();
    const limits = {
      maxPayloadBytes: options.limits.maxPayloadBytes,
      stallMs: options.probeTimeoutMs,
    };
    const report = (error: GossipError): void => this.#report(error, onError);
    const host = new ShardHost(
      { ...this.context, ...limits, driver, directory: this.directory },
      { ...lifecycle, group, count, timeoutMs, report },
    );
    this.#hosts.set(group, host as ShardHost);
    return host;
  }

  /** Hands over the shards of one group, and ends the candidacy. */
  async end(group: GroupId, host: Pick<ShardHost, "end" | "stop">): Promise<void> {
    await host.end();
    // After the first confirmation every member has stopped sending here, and after the second it has our refusals.
    await this.#briefly(() => this.#confirm().then(() => this.#confirm()));
    host.stop(stopped());
    if (this.#hosts.get(group) === host) this.#hosts.delete(group);
  }

  /**
   * Counts a request to a shard, so that a leave waits for it.
   *
   * @throws GossipError STOPPED
   */
  onRequestStart(): void {
    // A handler that the leave waits for may still need a shard.
    const { requests } = this.context;
    if ((this.#hasLeft && !requests.handlers.isWorking) || this.#stopped.signal.aborted)
      throw stopped();
    this.#requestCount += 1;
  }

  onRequestEnd(): void {
    this.#requestCount -= 1;
    if (this.#hasLeft) this.#lookSoon();
  }

  /** This peer's phase or health, or the member list, has changed. */
  onStandingChanged(): void {
    for (const host of this.#hosts.values()) host.wake();
  }

  /** Resolves once the shards that belong elsewhere have gone. */
  async handedOver(): Promise<void> {
    await Promise.all([...this.#hosts.values()].map((host) => host.handedOver()));
  }

  /** The process is about to end, and waiting for a slow handler would lose the state of its whole shard. */
  abandonHandlers(): void {
    const reason = new Error("the time for requests in a shutdown is over");
    for (const host of this.#hosts.values()) host.shards.abandonHandlers(reason);
  }

  async endAll(): Promise<void> {
    await Promise.all([...this.#hosts].map(([group, host]) => this.end(group, host)));
  }

  /** Hands over everything. Afterwards no request to a shard is on its way to this peer. Never rejects. */
  leave(): Promise<void> {
    this.#leaving ??= this.#leave();
    return this.#leaving;
  }

  stop(): void {
    this.#stopped.abort(stopped());
    this.waits.stop();
    for (const host of this.#hosts.values()) host.stop(this.#stopped.signal.reason);
  }

  async #leave(): Promise<void> {
    await this.endAll();
    this.#hasLeft = true;
    await this.#briefly((signal) =>
      this.waits.until(
        () => this.#requestCount === 0,
        { signal },
        () => "",
      ),
    );
  }

  /** Waits for at most `leaveTimeoutMs`. */
  async #briefly(wait: (signal: AbortSignal) => Promise<void>): Promise<void> {
    const { environment, options } = this.context;
    await withTimeout(environment, options.timing.leaveTimeoutMs, this.#stopped.signal, wait).catch(
      () => {},
    );
  }

  #confirm(): Promise<void> {
    const { driver } = this.context;
    return new Promise((resolve) => {
      if (this.#stopped.signal.aborted) return resolve();
      driver?.core.registry.confirm(() => resolve(), driver.now());
      driver?.drain();
    });
  }

  #begin(): void {
    this.#hasHosted = true;
    this.context.onFirstHost();
    this.context.requests.handlers.add(
      PIECE_REQUEST,
      { schema: PIECE_SCHEMA },
      (request: PieceRequest, { from, signal }) =>
        this.#hosts.get(request.group as GroupId)?.give(from, request, signal),
    );
  }

  #lookSoon(): void {
    if (this.#isLookDue || this.waits.size === 0) return;
    this.#isLookDue = true;
    void Promise.resolve().then(() => {
      this.#isLookDue = false;
      this.waits.look();
    });
  }

  #report(error: GossipError, onError: HoldingOptions["onError"]): void {
    const { callbacks, options } = this.context;
    const { logger } = options;
    this.#faults += 1;
    logger.error({ code: error.code }, error.message, error.code);
    if (onError !== undefined) void callbacks.run("onError", () => onError(error), logger);
    else if (logger === SILENT_LOGGER) process.emitWarning(error);
  }
}

/** @throws GossipError INVALID_OPTION */
export function checkFunction(name: string, value: unknown): void {
  if (typeof value !== "function")
    throw new GossipError("INVALID_OPTION", `${name} must be a function`);
}

function stopped(): GossipError {
  return new GossipError("STOPPED", "the peer has stopped or is leaving: start a new one");
}
