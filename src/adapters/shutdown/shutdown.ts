// The steps of a graceful shutdown.

import { knownOptions } from "../../base/call-options.js";
import { Callbacks } from "../../base/callbacks.js";
import { SILENT_LOGGER, warnOnce } from "../../base/logger.js";
import { monotonicMs, nextTurn, pause } from "../../base/platform-timers.js";
import type { Peer } from "../../peer/peer.js";
import { areOthersObservers } from "../../routing/core/owner-candidates.js";
import { SHUTDOWN_REASON } from "../../routing/core/working-members.js";
import { checkDuration, checkOption } from "../common/option-checks.js";
import { isPromise, type PeerOrPromise, started } from "../common/starting-peer.js";
import type { RunningRequests } from "./running-requests.js";
import { type ClosableServer, ServerCloser } from "./server-closer.js";

/** When each step ends by default, counted from the end of the notice. Kubernetes kills a pod after 30 s. */
const DEADLINES_MS = { requests: 13_000, handOver: 17_000, onShutdown: 21_000, leave: 28_000 };
/** With `timeoutMs`, the part of the hand-over's time that running handlers may use. */
const HANDLERS_SHARE = 0.75;
/** The wait for unlisted servers' requests while only the leave can save some keys. It fits a grace period of 5 s. */
const URGENT_REQUESTS_MS = 2_500;
const OPTIONS = ["servers", "noticeMs", "timeoutMs", "onShutdown"];

/** Options of `shutDownOnSignal` and {@link shutDown}. */
export interface ShutdownOptions {
  /**
   * Servers to close after `noticeMs`. Their running requests finish first. WebSockets and event streams stay open for `onShutdown`.
   * Without servers, `shutDownOnSignal` closes none, and waits for the HTTP requests that are running after `noticeMs`.
   */
  readonly servers?: readonly ClosableServer[] | undefined;
  /** The signals that start the shutdown. Default SIGTERM, and SIGINT unless the program listens for it itself. */
  readonly signals?: readonly NodeJS.Signals[] | undefined;
  /**
   * The time callers get to notice that this peer takes no work, in milliseconds. Default 1,000, or 0 for a lone peer in development.
   * Behind a load balancer, set it above the time the balancer needs to act on a failing `/readyz`.
   */
  readonly noticeMs?: number | undefined;
  /**
   * The timeout of each step, in milliseconds: closing the servers, finishing the request handlers,
   * handing over shards, and `onShutdown`. By default the steps and the leave share 28 s, of which
   * running requests get 13 s.
   */
  readonly timeoutMs?: number | undefined;
  /** The application's clean-up, which runs before the peer leaves. */
  readonly onShutdown?: (() => void | Promise<void>) | undefined;
}

/**
 * Takes the steps of `shutDownOnSignal` now, for a framework's hook to await. It resolves once the peer has stopped,
 * and does not end the process.
 *
 * @throws GossipError INVALID_OPTION
 */
export async function shutDown(
  peer: PeerOrPromise,
  options: Omit<ShutdownOptions, "signals"> = {},
): Promise<void> {
  const shutdown = new Shutdown("shutDown", peer, options);
  await shutdown.run();
  await shutdown.peer?.stop();
}

/**
 * The shutdown of one peer and its servers. If the peer has not started, the application's steps still run.
 *
 * @internal
 */
export class Shutdown {
  /** Undefined until it has started. */
  peer: Peer | undefined;
  readonly #starting: Promise<void> | undefined;
  readonly #options: ShutdownOptions;
  readonly #closers: readonly ServerCloser[];
  #noticeEndMs = 0;

  constructor(
    call: string,
    peer: PeerOrPromise,
    options: ShutdownOptions,
    otherNames: readonly string[] = [],
  ) {
    checkOptions(options);
    const onStarted = (running: Peer): void => {
      if (typeof Reflect.get(Object(options), "listen") === "function") {
        const message = `${call} ignores a server in place of its options: give { servers: [server] }`;
        warnOnce(running.logger, message);
      } else knownOptions(call, options, [...OPTIONS, ...otherNames], running.logger);
      this.peer = running;
    };
    if (isPromise(peer)) this.#starting = started(peer).then(onStarted, () => {});
    else onStarted(peer);
    this.#options = options;
    this.#closers = (options.servers ?? []).map((server) => new ServerCloser(this, server));
  }

  /** Calls the application, and reports what it throws. */
  callOut<T>(what: string, call: () => T | Promise<T>): Promise<T | undefined> {
    return this.peer?.callOut(what, call) ?? new Callbacks().run(what, call, SILENT_LOGGER);
  }

  /** `requests` stands in for the servers of an application that has given none. */
  async run(requests?: RunningRequests): Promise<void> {
    const isHurried =
      this.peer?.runtime.setup.options.isDev &&
      areOthersObservers(this.peer.members(), this.peer.address);
    const { noticeMs = isHurried ? 0 : 1_000, timeoutMs, onShutdown } = this.#options;
    if (this.peer === undefined) void this.#starting?.then(() => this.#announce());
    else this.#announce();
    for (const closer of this.#closers) closer.endKeepAlive();
    requests?.endKeepAlive();
    await pause(noticeMs);
    this.#noticeEndMs = monotonicMs();
    const answered = requests && this.#awaitRequests(requests);
    const drains = this.#closers.map((closer) => closer.drain(isHurried ? 0 : undefined));
    await this.#inTime(Promise.all([this.#starting, ...drains]), DEADLINES_MS.requests);
    for (const closer of this.#closers) closer.cutRequests();
    // Before `onShutdown`, which may close the database that a shard's `close` writes to.
    if (this.peer !== undefined) await this.#handOver(this.peer);
    // The hand-over to other holders has not waited for these requests, because the platform's grace period may be short.
    await answered;
    const cleanUp = this.callOut("onShutdown", async () => await onShutdown?.());
    await this.#inTime(cleanUp, DEADLINES_MS.onShutdown);
    const left = this.peer?.leave() ?? Promise.resolve();
    await (timeoutMs === undefined ? this.#inTime(left, DEADLINES_MS.leave) : left);
    // If the leave has not ended, this reports the shards that are left. Process warnings need a turn.
    void this.peer?.stop();
    await nextTurn();
  }

  #announce(): void {
    if (this.peer === undefined) return;
    this.peer.runtime.isShuttingDown = true;
    this.peer.runtime.announceShutdown();
    try {
      void this.peer.cordon(SHUTDOWN_REASON, { untilRestart: true });
    } catch {
      // The peer has stopped, or its protocol has no cordon. The leave informs the others.
    }
  }

  async #awaitRequests(requests: RunningRequests): Promise<void> {
    const over = new AbortController();
    const { timeoutMs = Infinity } = this.#options;
    // Even without a timeout the wait must end, because some programs end their requests in `onShutdown`.
    const usualMs = timeoutMs === Infinity ? DEADLINES_MS.requests : timeoutMs;
    const isUrgent = this.peer?.runtime.features.stores.dependOnLeave === true;
    const waitMs = isUrgent ? Math.min(usualMs, URGENT_REQUESTS_MS) : usualMs;
    await Promise.race([requests.finished(over.signal), pause(waitMs, over.signal)]);
    over.abort();
  }

  async #handOver(peer: Peer): Promise<void> {
    const { shards } = peer.runtime.features;
    if (!(await this.#inTime(peer.handlersSettled(), DEADLINES_MS.requests)))
      shards.abandonHandlers();
    const handedOver = peer.handOver();
    // Shards take requests until they move, so a handler may have started since.
    if (!(await this.#inTime(handedOver, DEADLINES_MS.requests, HANDLERS_SHARE)))
      shards.abandonHandlers();
    await this.#inTime(handedOver, DEADLINES_MS.handOver, 1 - HANDLERS_SHARE);
  }

  /** Resolves with false if the work has not ended. */
  async #inTime(work: Promise<unknown>, deadlineMs: number, share = 1): Promise<boolean> {
    const { timeoutMs } = this.#options;
    const ended = work.then(() => true);
    if (timeoutMs === Infinity) return await ended;
    const over = new AbortController();
    const leftMs =
      timeoutMs === undefined ? this.#noticeEndMs + deadlineMs - monotonicMs() : timeoutMs * share;
    const late = pause(Math.max(0, leftMs), over.signal);
    return await Promise.race([ended, late.then(() => false)]).finally(() => over.abort());
  }
}

function checkOptions(options: ShutdownOptions): void {
  const { servers = [], noticeMs, timeoutMs, onShutdown = () => {} } = options;
  const areServers =
    Array.isArray(servers) && servers.every((each) => typeof each?.close === "function");
  checkOption("servers", areServers, "an array of servers with a method close");
  checkOption("onShutdown", typeof onShutdown === "function", "a function");
  checkDuration("noticeMs", noticeMs);
  checkDuration("timeoutMs", timeoutMs === Infinity ? undefined : timeoutMs);
}
