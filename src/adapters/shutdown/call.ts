// One call of `shutDownOnSignal` or `shutDown`: its options, and the servers and requests for which it waits.

import { Callbacks } from "../../base/callbacks.js";
import { thrownText } from "../../base/core/thrown.js";
import { knownOptions } from "../../base/input/call-options.js";
import { type Logger, SILENT_LOGGER, warnOnce } from "../../base/logger.js";
import { waitAtMost } from "../../base/platform-timers.js";
import { AdapterHost } from "../../peer/adapter-host.js";
import type { Peer } from "../../peer/peer.js";
import { areOthersObservers } from "../../routing/core/owner-candidates.js";
import { DEFAULT_NOTICE_MS, SHUTDOWN_REASON } from "../../routing/core/working-members.js";
import { isPromise, type PeerOrPromise, started } from "../common/starting-peer.js";
import type { Deadlines, Drain } from "./deadlines.js";
import { checkOptions, OPTIONS, type ShutdownOptions } from "./options.js";
import type { RunningRequests } from "./running-requests.js";
import { type AnyServer, ServerCloser } from "./server-closer.js";
import { hurriedDrain } from "./without-grace-period.js";

/**
 * A call may join the `Shutdown` of another release's copy of the package, and get its `Deadlines`. So the public
 * members of these classes must stay compatible: see process-wide.ts.
 */
export class ShutdownCall {
  /** Undefined until the peer has started. */
  peer: Peer | undefined;
  noticeMs = 0;
  readonly options: ShutdownOptions<AnyServer>;
  readonly #starting: Promise<void> | undefined;
  readonly #closers: readonly ServerCloser[];
  readonly #requests: RunningRequests | undefined;
  readonly #endsProcess: boolean;
  /** The names of the application's callbacks that are running. */
  readonly #running = new Set<string>();
  #isAloneInDev = false;
  #countRunning = (): number => 0;

  /** `requests` tracks the HTTP requests of the process, for a call that has no servers to wait for. */
  constructor(
    name: "shutDown" | "shutDownOnSignal",
    peer: PeerOrPromise,
    options: ShutdownOptions<AnyServer>,
    requests?: RunningRequests,
  ) {
    checkOptions(options);
    const onStarted = (running: Peer): void => {
      const known = name === "shutDown" ? OPTIONS : [...OPTIONS, "signals"];
      if (typeof Reflect.get(Object(options), "listen") === "function") {
        const message = `${name} ignores a server in place of its options: give { servers: [server] }`;
        warnOnce(running.logger, message);
      } else knownOptions(name, options, known, running.logger);
      this.peer = running;
    };
    if (isPromise(peer)) this.#starting = started(peer).then(onStarted, () => {});
    else onStarted(peer);
    this.options = options;
    this.#endsProcess = name === "shutDownOnSignal";
    this.#requests = requests;
    this.#closers = (options.servers ?? []).map((server) => new ServerCloser(this, server));
  }

  get host(): AdapterHost | undefined {
    return this.peer && new AdapterHost(this.peer);
  }

  /** The advice that ends a warning about work that missed its shutdown deadline. */
  get cure(): string {
    const cure = this.host?.gracePeriodMs
      ? "raise your platform's grace period and GOSSIP_GRACE_PERIOD"
      : "set GOSSIP_GRACE_PERIOD to the time that your platform allows for a stop";
    return this.options.timeoutMs === undefined
      ? cure
      : `raise timeoutMs, or remove it and ${cure}`;
  }

  /** Runs an application callback, and reports any error that it throws. */
  callOut<T>(what: string, call: () => T | Promise<T>): Promise<T | undefined> {
    const reported = async (): Promise<T> => {
      this.#running.add(what);
      try {
        return await call();
      } catch (error) {
        // Without a logger, the error would show only in the metrics, which are lost when the process exits. So emit a
        // process warning.
        if (this.#logger === SILENT_LOGGER)
          warnOnce(SILENT_LOGGER, `${what} failed: ${thrownText(error)}`);
        throw error;
      } finally {
        this.#running.delete(what);
      }
    };
    return this.peer?.callOut(what, reported) ?? new Callbacks().run(what, reported, SILENT_LOGGER);
  }

  /** Tells members and clients that this process takes no more work. */
  announce(): void {
    const { peer, host } = this;
    this.#isAloneInDev =
      !!peer && !!host?.isDev && areOthersObservers(peer.members(), peer.address);
    this.noticeMs = this.options.noticeMs ?? (this.#isAloneInDev ? 0 : DEFAULT_NOTICE_MS);
    if (peer === undefined) void this.#starting?.then(() => this.#cordon(0));
    else this.#cordon(this.noticeMs);
    for (const closer of this.#closers) closer.endKeepAlive();
    this.#requests?.endKeepAlive();
  }

  /**
   * Closes the servers and runs `onDrain`. `mayEndPolls` says that another call's `onShutdown` may end long polls, and
   * `othersTimeoutMs` is the longest finite `timeoutMs` of those calls.
   */
  drain(deadlines: Deadlines, mayEndPolls: boolean, othersTimeoutMs = 0): Drain {
    const { timeoutMs, onDrain } = this.options;
    const leftMs = deadlines.leftMs("drain", [timeoutMs]);
    const closing = this.#closers.map((closer) => closer.drain(this.#isAloneInDev ? 0 : undefined));
    const prepared = [this.#starting, this.callOut("onDrain", () => onDrain?.())];
    const drained = Promise.all([...prepared, ...closing]);
    const closed = waitAtMost(leftMs, () => drained).then(() => {
      for (const closer of this.#closers) this.#warnOfCut(closer.cutRequests());
    });
    if (deadlines.hasGracePeriod) {
      const ended = Promise.all([closed, this.#awaitRequests(leftMs)]);
      return { handOver: ended, ownOnShutdown: ended, everyOnShutdown: ended, leave: ended };
    }
    const awaitRequests = this.#awaitRequests.bind(this);
    const begun = { closers: this.#closers, leftMs, prepared, drained, closed, awaitRequests };
    return hurriedDrain(this, begun, deadlines, mayEndPolls ? othersTimeoutMs : undefined);
  }

  /** Warns of the awaited requests outside the servers, and of the hooks, that the exit is about to cut. */
  onLeft(): void {
    this.#warnOfCut(this.#countRunning());
    // `shutDown` does not exit the process, so an unfinished `onDrain` keeps running and needs no warning. For example,
    // `gossip run` goes on waiting for its program.
    const hooks = this.#endsProcess ? ["onDrain", "onShutdown"] : ["onShutdown"];
    for (const name of hooks.filter((each) => this.#running.has(each)))
      warnOnce(this.#logger, `the shutdown has cut ${name} at its deadline: ${this.cure}`);
  }

  get #logger(): Logger {
    return this.peer?.logger ?? SILENT_LOGGER;
  }

  #cordon(noticeMs: number): void {
    this.host?.beginShutdown(noticeMs);
    try {
      void this.peer?.cordon(SHUTDOWN_REASON, { untilRestart: true });
    } catch {
      // Either the peer has stopped, or its protocol has no cordon. The other members still see the leave.
    }
  }

  async #awaitRequests(waitMs: number, longPollsMs?: number): Promise<void> {
    const requests = this.#requests;
    if (requests === undefined) return;
    this.#countRunning = requests.watch();
    await waitAtMost(waitMs, (signal) => requests.finished(signal, longPollsMs));
  }

  /** `count` is undefined for a server that does not show its connections. */
  #warnOfCut(count: number | undefined): void {
    if (count === 0) return;
    const what = count === 1 ? "1 running request" : `${count ?? "a server's"} running requests`;
    const message = `the shutdown has cut ${what} at its deadline: ${this.cure}. End endless requests in onDrain`;
    warnOnce(this.#logger, message);
  }
}
