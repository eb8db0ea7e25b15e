// One call of `shutDownOnSignal` or `shutDown`: its options, and the servers and requests for which it waits.

import { Callbacks } from "../../base/callbacks.js";
import { loggedText } from "../../base/core/thrown.js";
import { type Logger, SILENT_LOGGER, warnOnce } from "../../base/logger.js";
import { waitAtMost } from "../../base/platform-timers.js";
import { AdapterHost } from "../../peer/adapter-host.js";
import type { Peer } from "../../peer/peer.js";
import { RAISE_GRACE_PERIOD, type ShutdownPart } from "../../peer/shutdown.js";
import { areOthersObservers } from "../../routing/core/owner-candidates.js";
import { isPromise, type PeerOrPromise, started } from "../common/starting-peer.js";
import { checkOptions, type ShutdownOptions } from "./options.js";
import type { RunningRequests } from "./running-requests.js";
import { ServerCloser } from "./server-closer.js";

/** How long the drain waits for event streams that may end by themselves. Many of them never do. */
const STREAMS_MS = 3_000;

export class ShutdownCall implements ShutdownPart {
  peer: Peer | undefined;
  readonly starting: Promise<void> | undefined;
  readonly timeoutMs: number | undefined;
  readonly cleanUp: (() => Promise<void>) | undefined;
  readonly #options: ShutdownOptions;
  readonly #closers: readonly ServerCloser[];
  readonly #requests: RunningRequests | undefined;
  readonly #endsProcess: boolean;
  /** The names of the application's callbacks that are running. */
  readonly #running = new Set<string>();
  #countRunning = (): number => 0;

  /** `requests` tracks the HTTP requests of the process, for a call that has no servers to wait for. */
  constructor(
    name: "shutDown" | "shutDownOnSignal",
    peer: PeerOrPromise,
    options: ShutdownOptions,
    requests?: RunningRequests,
  ) {
    checkOptions(name, options);
    const onStarted = (running: Peer): void => {
      this.peer = running;
    };
    if (isPromise(peer)) this.starting = started(peer).then(onStarted, () => {});
    else onStarted(peer);
    const { onShutdown, timeoutMs, servers = [] } = options;
    this.timeoutMs = timeoutMs;
    this.cleanUp = onShutdown && (() => this.callOut("onShutdown", onShutdown));
    this.#options = options;
    this.#endsProcess = name === "shutDownOnSignal";
    this.#requests = requests;
    this.#closers = servers.map((server) => new ServerCloser(this, server));
  }

  get noticeMs(): number | undefined {
    return this.#options.noticeMs ?? (this.#isAloneInDev ? 0 : undefined);
  }

  get cure(): string {
    if (this.timeoutMs === undefined) return RAISE_GRACE_PERIOD;
    return `raise timeoutMs, or remove it and ${RAISE_GRACE_PERIOD}`;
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
          warnOnce(SILENT_LOGGER, `${what} failed: ${loggedText(error)}`);
        throw error;
      } finally {
        this.#running.delete(what);
      }
    };
    return this.peer?.callOut(what, reported) ?? new Callbacks().run(what, reported, SILENT_LOGGER);
  }

  announce(): void {
    for (const closer of this.#closers) closer.endKeepAlive();
    this.#requests?.endKeepAlive();
  }

  async drain(leftMs: number): Promise<void> {
    const closing = this.#closers.map((closer) => closer.drain(this.#isAloneInDev ? 0 : undefined));
    const hook = this.callOut("onDrain", () => this.#options.onDrain?.());
    this.#countRunning = this.#requests?.watch() ?? this.#countRunning;
    await waitAtMost(leftMs, async (signal) => {
      await Promise.all([this.starting, hook, ...closing, this.#requests?.finished(signal)]);
      // Until the servers have drained, any running request may still become an event stream.
      if (!signal.aborted && !this.#isDev) await this.#awaitStreams(signal);
    });
    for (const closer of this.#closers) this.#warnOfCut(closer.cutRequests());
  }

  /** Warns if the exit will interrupt running hooks, or running requests that do not belong to `servers`. */
  onLeft(): void {
    this.#warnOfCut(this.#countRunning());
    // `shutDown` does not exit the process, so an unfinished `onDrain` keeps running and needs no warning.
    const hooks = this.#endsProcess ? ["onDrain", "onShutdown"] : ["onShutdown"];
    for (const name of hooks.filter((each) => this.#running.has(each)))
      warnOnce(this.#logger, `the shutdown has cut ${name} at its deadline: ${this.cure}`);
  }

  get #logger(): Logger {
    return this.peer?.logger ?? SILENT_LOGGER;
  }

  get #isDev(): boolean {
    return this.peer !== undefined && new AdapterHost(this.peer).isDev;
  }

  get #isAloneInDev(): boolean {
    const { peer } = this;
    return peer !== undefined && this.#isDev && areOthersObservers(peer.members(), peer.address);
  }

  async #awaitStreams(deadline: AbortSignal): Promise<void> {
    await waitAtMost(STREAMS_MS, (timeout) => {
      const signal = AbortSignal.any([deadline, timeout]);
      return Promise.all(this.#closers.map((closer) => closer.streamsFinished(signal)));
    });
  }

  /** `count` is undefined for a server that does not show its connections. */
  #warnOfCut(count: number | undefined): void {
    if (count === 0) return;
    const what = count === 1 ? "1 running request" : `${count ?? "a server's"} running requests`;
    const message = `the shutdown has cut ${what} at its deadline: ${this.cure}. End endless requests in onDrain`;
    warnOnce(this.#logger, message);
  }
}
