// Graceful shutdown on a signal, for `gossip/http`.

import { constants } from "node:os";
import { knownOptions } from "../base/call-options.js";
import { GossipError } from "../base/core/errors.js";
import { monotonicMs, nextTick, nextTurn, pause } from "../base/platform-timers.js";
import type { Peer } from "../peer/peer.js";
import { checkDuration, checkOption } from "./option-checks.js";
import { type ClosableServer, ServerCloser } from "./server-closer.js";

/** When each step ends by default, counted from the end of the notice. Kubernetes kills a pod after 30 s. */
const DEADLINES_MS = { requests: 13_000, handOver: 17_000, onShutdown: 21_000, leave: 28_000 };
/** With `timeoutMs`, the part of the hand-over's time that running handlers may use. */
const HANDLERS_SHARE = 0.75;
/** npm and `node --watch` pass Ctrl-C on, so the process gets it twice within this time. */
const ECHO_MS = 500;

/** Options of {@link shutDownOnSignal}. */
export interface ShutdownOptions {
  /** Servers to close after `noticeMs`. Their running requests finish first. WebSockets and event streams stay open for `onShutdown`. */
  readonly servers?: readonly ClosableServer[] | undefined;
  /** The signals that start the shutdown. Default SIGTERM, and SIGINT unless the program listens for it itself. */
  readonly signals?: readonly NodeJS.Signals[] | undefined;
  /**
   * The time callers get to notice that this peer takes no work, in milliseconds. Default 1,000.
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

/** The shutdowns of all peers of this process: the last one ends it. */
const underWay = new Set<Promise<void>>();
/** The default listeners for SIGINT, of all peers. */
const interruptListeners = new WeakSet<object>();

/**
 * Shuts down gracefully on a signal. It cordons the peer, waits `noticeMs`, closes the servers,
 * waits for running request handlers, leaves the cluster, and ends the process with that signal. A
 * second signal ends the process at once. Returns a function that removes the signal listeners.
 *
 * @throws GossipError INVALID_OPTION
 */
export function shutDownOnSignal(peer: Peer, options: ShutdownOptions = {}): () => void {
  const names = ["servers", "signals", "noticeMs", "timeoutMs", "onShutdown"];
  checkOptions(knownOptions("shutDownOnSignal", options, names, peer.logger));
  const { signals = ["SIGTERM"], servers = [] } = options;
  const closers = servers.map((server) => new ServerCloser(peer, server));
  let hasBegun = false;
  let echoUntilMs = 0;
  // The listener stays. Process 1 ignores a signal without one, and libraries such as signal-exit
  // end the process when theirs is the only one.
  const onSignal = (signal: NodeJS.Signals): void => {
    if (monotonicMs() < echoUntilMs) return;
    if (hasBegun) endBy(signal);
    hasBegun = true;
    if (underWay.size === 0) process.on("uncaughtException", ignoreEndedWait);
    const ending = shutDown(peer, closers, options).finally(() => {
      underWay.delete(ending);
      if (underWay.size === 0) endBy(signal);
    });
    underWay.add(ending);
  };
  const onInterrupt = (): void => {
    if (process.listeners("SIGINT").some((listener) => !interruptListeners.has(listener))) {
      // It runs first and withdraws, so that the other listeners find themselves alone.
      process.removeListener("SIGINT", onInterrupt);
      return;
    }
    const isFirst = !hasBegun;
    onSignal("SIGINT");
    if (isFirst) echoUntilMs = monotonicMs() + ECHO_MS;
  };
  interruptListeners.add(onInterrupt);
  for (const signal of new Set(signals)) process.on(signal, onSignal);
  if (options.signals === undefined) process.prependListener("SIGINT", onInterrupt);
  return () => {
    process.removeListener("SIGINT", onInterrupt);
    for (const signal of signals) process.removeListener(signal, onSignal);
  };
}

/** A shutdown ends waits such as `await peer.ready()`. Their errors would end the process before it has saved its data. */
function ignoreEndedWait(error: unknown): void {
  if (error instanceof GossipError && ["STOPPED", "NOT_READY"].includes(error.code)) return;
  if (process.listenerCount("uncaughtException") > 1) return;
  process.removeListener("uncaughtException", ignoreEndedWait);
  nextTick(() => {
    throw error;
  });
}

function checkOptions(options: ShutdownOptions): void {
  const { servers = [], signals = [], noticeMs, timeoutMs, onShutdown = () => {} } = options;
  const areServers =
    Array.isArray(servers) && servers.every((each) => typeof each?.close === "function");
  const areSignals = Array.isArray(signals) && signals.every((each) => each in constants.signals);
  checkOption("servers", areServers, "an array of servers with a method close");
  checkOption("signals", areSignals, 'an array of names such as "SIGTERM"');
  checkOption("onShutdown", typeof onShutdown === "function", "a function");
  checkDuration("noticeMs", noticeMs);
  checkDuration("timeoutMs", timeoutMs === Infinity ? undefined : timeoutMs);
}

/** Runs the `exit` listeners, and dies by the signal. Process 1 cannot, and exits with the shell's code for it. */
function endBy(signal: NodeJS.Signals): never {
  process.once("exit", () => {
    process.removeAllListeners(signal);
    process.kill(process.pid, signal);
  });
  process.exit(128 + constants.signals[signal]);
}

async function shutDown(
  peer: Peer,
  closers: readonly ServerCloser[],
  options: ShutdownOptions,
): Promise<void> {
  const { noticeMs = 1_000, timeoutMs, onShutdown } = options;
  peer.runtime.announceShutdown();
  try {
    void peer.cordon("it shuts down", { untilRestart: true });
  } catch {
    // The peer has stopped, or its protocol has no cordon. The leave informs the others.
  }
  for (const closer of closers) closer.endKeepAlive();
  await pause(noticeMs);
  const { now } = peer.environment;
  const startMs = now();
  /** Resolves with false if the work has not ended. */
  const inTime = async (
    work: Promise<unknown>,
    deadlineMs: number,
    share = 1,
  ): Promise<boolean> => {
    const ended = work.then(() => true);
    if (timeoutMs === Infinity) return await ended;
    const over = new AbortController();
    const leftMs = timeoutMs === undefined ? startMs + deadlineMs - now() : timeoutMs * share;
    const late = pause(Math.max(0, leftMs), over.signal);
    return await Promise.race([ended, late.then(() => false)]).finally(() => over.abort());
  };
  await inTime(Promise.all(closers.map((closer) => closer.drain())), DEADLINES_MS.requests);
  for (const closer of closers) closer.cutRequests();
  const { shards } = peer.runtime.features;
  if (!(await inTime(peer.handlersSettled(), DEADLINES_MS.requests))) shards.abandonHandlers();
  // Before `onShutdown`, which may close the database that `close` writes to.
  const handedOver = peer.handOver();
  // Shards take requests until they move, so a handler may have started since.
  if (!(await inTime(handedOver, DEADLINES_MS.requests, HANDLERS_SHARE))) shards.abandonHandlers();
  await inTime(handedOver, DEADLINES_MS.handOver, 1 - HANDLERS_SHARE);
  await inTime(
    peer.callOut("onShutdown", async () => await onShutdown?.()),
    DEADLINES_MS.onShutdown,
  );
  await (timeoutMs === undefined ? inTime(peer.leave(), DEADLINES_MS.leave) : peer.leave());
  // If the leave has not ended, this reports the shards that are left. Process warnings need a turn.
  void peer.stop();
  await nextTurn();
}
