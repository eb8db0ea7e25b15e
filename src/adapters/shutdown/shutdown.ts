// The steps of a graceful shutdown.

import { Callbacks } from "../../base/callbacks.js";
import { knownOptions } from "../../base/input/call-options.js";
import { SILENT_LOGGER, warnOnce } from "../../base/logger.js";
import { monotonicMs, nextTurn, pause } from "../../base/platform-timers.js";
import { AdapterHost } from "../../peer/adapter-host.js";
import type { Peer } from "../../peer/peer.js";
import { areOthersObservers } from "../../routing/core/owner-candidates.js";
import { DEFAULT_NOTICE_MS, SHUTDOWN_REASON } from "../../routing/core/working-members.js";
import { checkDuration, checkOption } from "../common/option-checks.js";
import { isPromise, type PeerOrPromise, started } from "../common/starting-peer.js";
import { exitWatch } from "./early-exit.js";
import { Lockstep, type Step } from "./lockstep.js";
import type { RunningRequests } from "./running-requests.js";
import { type AnyServer, type ClosableServer, ServerCloser } from "./server-closer.js";

/**
 * The default deadline of each shutdown step, counted from the end of the `noticeMs` wait. Kubernetes kills a pod after
 * 30 s.
 */
const DEADLINES_MS: Readonly<Record<Step, number>> = {
  notice: 0,
  servers: 13_000,
  handlers: 13_000,
  shardHandlers: 13_000,
  handOver: 17_000,
  requests: 13_000,
  onShutdown: 21_000,
  leave: 28_000,
};
/**
 * The fraction of the option `timeoutMs` for which the hand-over of shards waits for running request handlers before it
 * abandons them. It applies only if `timeoutMs` is set.
 */
const HANDLERS_SHARE = 0.75;
/**
 * A shorter wait, for when a store would lose keys if the process were killed before the peer has left. It limits the
 * wait for the peer's other calls, and for HTTP requests without the option `servers`. It fits in a grace period of 5 s.
 */
const URGENT_MS = 2_500;
/**
 * How long `onShutdown` waits for requests that may be long polls, which some programs end only in `onShutdown`. The
 * value fits in Docker's grace period of 10 s. It is used only if neither `servers` nor `timeoutMs` is set.
 */
const LONG_POLLS_MS = 6_000;
/** The wait for event streams of `servers` that may end by themselves. The value fits in a grace period of 5 s. */
const STREAMS_MS = 3_000;
const OPTIONS = ["servers", "noticeMs", "timeoutMs", "onShutdown"];

/** Options of `shutDownOnSignal` and {@link shutDown}. For Bun's server, `Server` is `StoppableServer`. */
export interface ShutdownOptions<Server extends AnyServer = ClosableServer> {
  /**
   * Servers to close after `noticeMs`. Their running requests finish first. WebSockets and event streams stay open for
   * `onShutdown`, but a stream whose request did not ask only for `text/event-stream` first gets 3 s to end. Without
   * this option, `shutDownOnSignal` closes no server, but waits for the HTTP requests that are running after `noticeMs`.
   */
  readonly servers?: readonly Server[] | undefined;
  /** The signals that start the shutdown. Default SIGTERM, and SIGINT unless the program listens for it itself. */
  readonly signals?: readonly NodeJS.Signals[] | undefined;
  /**
   * How long to wait, in milliseconds, for callers to notice that this peer has stopped taking work. Default 1,000, or
   * 0 for a lone peer in development. Behind a load balancer, set it above the time the balancer needs to react to a
   * failing `/readyz`.
   */
  readonly noticeMs?: number | undefined;
  /**
   * The timeout of each shutdown step, in milliseconds: closing the servers, finishing the request handlers, handing
   * over shards, and `onShutdown`. By default these steps and leaving the cluster share 28 s, of which running requests
   * get 13 s.
   */
  readonly timeoutMs?: number | undefined;
  /** The application's clean-up, which runs before the peer leaves. End long polls and event streams here. */
  readonly onShutdown?: (() => void | Promise<void>) | undefined;
}

/**
 * Options with servers of both kinds. The second part makes them assignable to plain `ShutdownOptions`, so that a
 * program's wrapper that takes those still has the type `typeof shutDown`.
 */
// biome-ignore lint/suspicious/noExplicitAny: only `any` is assignable in both directions.
export type AnyServerOptions = ShutdownOptions<AnyServer> & ShutdownOptions<any>;

/**
 * Runs the steps of `shutDownOnSignal` immediately, for use in a framework's shutdown hook. It resolves when the peer
 * has stopped, and does not exit the process.
 *
 * @throws GossipError INVALID_OPTION
 */
export function shutDown(
  peer: PeerOrPromise,
  options?: Omit<ShutdownOptions, "signals">,
): Promise<void>;
/** This overload also takes servers with `stop`, such as Bun's. */
export function shutDown(
  peer: PeerOrPromise,
  options?: Omit<AnyServerOptions, "signals">,
): Promise<void>;
/** Repeats the first signature, because `Parameters` reads the last one. */
export function shutDown(
  peer: PeerOrPromise,
  options?: Omit<ShutdownOptions, "signals">,
): Promise<void>;
export async function shutDown(
  peer: PeerOrPromise,
  options: Omit<ShutdownOptions<AnyServer>, "signals"> = {},
): Promise<void> {
  const shutdown = new Shutdown("shutDown", peer, options);
  await shutdown.run();
  await shutdown.peer?.stop();
}

/**
 * The graceful shutdown of one peer and its servers. Even if the peer has not started, the servers are closed and
 * `onShutdown` runs.
 *
 * @internal
 */
export class Shutdown {
  /** Undefined until the peer has started. */
  peer: Peer | undefined;
  readonly #starting: Promise<void> | undefined;
  readonly #options: ShutdownOptions<AnyServer>;
  readonly #closers: readonly ServerCloser[];
  #lockstep = new Lockstep();
  /** When this call's own `noticeMs` ended. */
  #noticeEndMs = 0;
  /** The time from which `DEADLINES_MS` count. */
  #originMs = 0;

  constructor(
    call: string,
    peer: PeerOrPromise,
    options: ShutdownOptions<AnyServer>,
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

  /** Runs an application callback, and reports any error that it throws. */
  callOut<T>(what: string, call: () => T | Promise<T>): Promise<T | undefined> {
    return this.peer?.callOut(what, call) ?? new Callbacks().run(what, call, SILENT_LOGGER);
  }

  /**
   * Runs the shutdown. If the application listed no servers, `shutDownOnSignal` passes `requests`, a tracker of running
   * HTTP requests, and the shutdown waits for those requests to finish. It keeps in step with the peer's other calls in
   * `lockstep`. `shutDown` passes none, because the `onShutdown` of another call may be waiting for it.
   */
  async run(requests?: RunningRequests, lockstep = this.#lockstep): Promise<void> {
    this.#lockstep = lockstep;
    lockstep.add(this);
    exitWatch.add(this);
    try {
      await this.#takeSteps(requests);
    } finally {
      exitWatch.delete(this);
      lockstep.delete(this);
    }
  }

  get #isUrgent(): boolean {
    return this.peer !== undefined && new AdapterHost(this.peer).storesDependOnLeave;
  }

  async #takeSteps(requests: RunningRequests | undefined): Promise<void> {
    const isHurried =
      this.peer !== undefined &&
      new AdapterHost(this.peer).isDev &&
      areOthersObservers(this.peer.members(), this.peer.address);
    const { noticeMs = isHurried ? 0 : DEFAULT_NOTICE_MS, timeoutMs, onShutdown } = this.#options;
    if (this.peer === undefined) void this.#starting?.then(() => this.#announce(0));
    else this.#announce(noticeMs);
    for (const closer of this.#closers) closer.endKeepAlive();
    requests?.endKeepAlive();
    await pause(noticeMs);
    this.#noticeEndMs = monotonicMs();
    this.#originMs = this.#noticeEndMs;
    await this.#finish("notice");
    const answered = requests && this.#awaitRequests(requests);
    const answeredExceptPolls =
      requests && timeoutMs === undefined ? this.#awaitRequests(requests, LONG_POLLS_MS) : answered;
    const drains = this.#closers.map((closer) => closer.drain(isHurried ? 0 : undefined));
    const drained = Promise.all([this.#starting, ...drains]);
    const streamed = this.#awaitStreams(drained);
    await this.#withDeadline(drained, DEADLINES_MS.servers);
    for (const closer of this.#closers) closer.cutRequests();
    await this.#finish("servers");
    // Hand over the shards before `onShutdown`, which may close the database that a shard's `close` callback writes to.
    if (this.peer !== undefined) await this.#handOver(this.peer);
    // Wait for the running HTTP requests only after the shards have been handed over. The hand-over goes first because
    // the platform may kill the process soon.
    await Promise.all([answeredExceptPolls, streamed]);
    // A `timeoutMs` also limits the wait for the other calls' requests, which may be polls that this `onShutdown` ends.
    await this.#finish(
      "requests",
      () => !this.#isUrgent && monotonicMs() < this.#originMs + (timeoutMs ?? Infinity),
    );
    const cleanUp = this.callOut("onShutdown", async () => await onShutdown?.());
    await this.#withDeadline(cleanUp, DEADLINES_MS.onShutdown);
    await answered;
    await this.#leave();
  }

  async #leave(): Promise<void> {
    const { timeoutMs } = this.#options;
    const mayWait = (): boolean => !this.#isUrgent || monotonicMs() < this.#noticeEndMs + URGENT_MS;
    if (!(await this.#finish("onShutdown", mayWait)) && this.peer !== undefined) {
      const message =
        "a store's last holder leaves now to save its keys, although another shutDownOnSignal call still runs: give all options in one call";
      warnOnce(this.peer.logger, message);
    }
    const left = this.peer?.leave() ?? Promise.resolve();
    await (timeoutMs === undefined ? this.#withDeadline(left, DEADLINES_MS.leave) : left);
    await this.#finish("leave", () => true);
    // Call `stop`, which warns of any shards that were not handed over if the leave timed out. Then wait one event-loop
    // iteration, so that Node prints the warning.
    void this.peer?.stop();
    await nextTurn();
  }

  #announce(noticeMs: number): void {
    if (this.peer === undefined) return;
    new AdapterHost(this.peer).beginShutdown(noticeMs);
    try {
      void this.peer.cordon(SHUTDOWN_REASON, { untilRestart: true });
    } catch {
      // Ignore the error: either the peer has stopped, or its protocol does not support cordoning. The other members
      // are still notified when the peer leaves.
    }
  }

  async #awaitRequests(requests: RunningRequests, longPollsMs?: number): Promise<void> {
    const { timeoutMs = Infinity } = this.#options;
    // Limit this wait even if `timeoutMs` is infinite, because some programs end their requests only in `onShutdown`.
    const usualMs = timeoutMs === Infinity ? DEADLINES_MS.requests : timeoutMs;
    const urgentMs = Math.max(0, this.#noticeEndMs + URGENT_MS - monotonicMs());
    const waitMs = this.#isUrgent ? Math.min(usualMs, urgentMs) : usualMs;
    await waitAtMost(waitMs, (signal) => requests.finished(signal, longPollsMs));
  }

  async #awaitStreams(drained: Promise<unknown>): Promise<void> {
    const { timeoutMs = Infinity } = this.#options;
    await waitAtMost(Math.min(STREAMS_MS, timeoutMs), async (signal) => {
      // Until the servers have drained, any running request may still become an event stream.
      await drained;
      const host = this.peer && new AdapterHost(this.peer);
      if (host?.isDev || host?.storesDependOnLeave) return;
      await Promise.all(this.#closers.map((closer) => closer.streamsFinished(signal)));
    });
  }

  async #handOver(peer: Peer): Promise<void> {
    const host = new AdapterHost(peer);
    if (!(await this.#awaitPeer("handlers", peer.handlersSettled()))) host.abandonShardHandlers();
    const handedOver = peer.handOver();
    // Wait for request handlers again, and abandon those that take too long. Shards accept requests until they move, so
    // new handlers may have started since the previous wait.
    if (!(await this.#awaitPeer("shardHandlers", handedOver, HANDLERS_SHARE)))
      host.abandonShardHandlers();
    await this.#awaitPeer("handOver", handedOver, 1 - HANDLERS_SHARE);
  }

  /** Waits for work that all calls of the peer share, until the latest of their deadlines. Returns whether it ended. */
  async #awaitPeer(step: Step, work: Promise<unknown>, share = 1): Promise<boolean> {
    let hasEnded = false;
    const ended = work.then(() => {
      hasEnded = true;
    });
    await this.#withDeadline(ended, DEADLINES_MS[step], share);
    await this.#finish(step);
    return hasEnded;
  }

  /** Waits while `mayWait` for the peer's other calls to finish `step`. Returns whether they have. */
  async #finish(step: Step, mayWait = (): boolean => !this.#isUrgent): Promise<boolean> {
    const dueMs = Math.max(monotonicMs(), this.#originMs + DEADLINES_MS[step]);
    const haveFinished = await this.#lockstep.finish(this, step, mayWait);
    // Another call's longer notice or timeout must not use up the time of this call's later steps.
    this.#originMs += Math.max(0, monotonicMs() - dueMs);
    return haveFinished;
  }

  /** Waits for `work` until the step's deadline. */
  async #withDeadline(work: Promise<unknown>, deadlineMs: number, share = 1): Promise<void> {
    const { timeoutMs } = this.#options;
    const leftMs =
      timeoutMs === undefined ? this.#originMs + deadlineMs - monotonicMs() : timeoutMs * share;
    await waitAtMost(Math.max(0, leftMs), () => work);
  }
}

/** Waits for `work` for up to `durationMs`, and then aborts its signal. */
async function waitAtMost(
  durationMs: number,
  work: (signal: AbortSignal) => Promise<unknown>,
): Promise<void> {
  const over = new AbortController();
  await Promise.race([work(over.signal), pause(durationMs, over.signal)]).finally(() =>
    over.abort(),
  );
}

function checkOptions(options: ShutdownOptions<AnyServer>): void {
  const { servers = [], noticeMs, timeoutMs, onShutdown = () => {} } = options;
  const areServers =
    Array.isArray(servers) &&
    servers.every((each) => typeof each?.close === "function" || typeof each?.stop === "function");
  checkOption("servers", areServers, "an array of servers with a method close or stop");
  checkOption("onShutdown", typeof onShutdown === "function", "a function");
  checkDuration("noticeMs", noticeMs);
  checkDuration("timeoutMs", timeoutMs === Infinity ? undefined : timeoutMs);
}
