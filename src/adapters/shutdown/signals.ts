// Runs the shutdown on a signal, and then ends the process.

import asyncHooks from "node:async_hooks";
import { constants } from "node:os";
import { GossipError } from "../../base/core/errors.js";
import { monotonicMs, nextTick } from "../../base/platform-timers.js";
import { AdapterHost } from "../../peer/adapter-host.js";
import type { Peer } from "../../peer/peer.js";
import { checkOption } from "../common/option-checks.js";
import { isPromise, type PeerOrPromise, started } from "../common/starting-peer.js";
import { RunningRequests } from "./running-requests.js";
import { SharedListener } from "./shared-listener.js";
import { Shutdown, type ShutdownOptions } from "./shutdown.js";

/**
 * A repeated SIGINT within this time is ignored: npm and `node --watch` forward Ctrl-C, so the process receives it
 * twice.
 */
const ECHO_MS = 500;
/**
 * If another library's timer raises the signal again sooner than this, the timer is not a watchdog that means to kill a
 * hung process. It has only waited for a clean-up, such as flushing the logs.
 */
const SHORTEST_WATCHDOG_MS = 1_500;
/**
 * The property of the peer that holds, for each earlier `shutDownOnSignal` call, the function that removes its
 * listeners. It is a global symbol because each hot reload may have its own copy of this module.
 */
const REMOVERS = Symbol.for("gossip.shutdown.removers");

/** The running shutdowns of all peers in this process. The last to finish exits the process. */
const runningShutdowns = new Set<Promise<void>>();
const sharedListeners = new Map<NodeJS.Signals, SharedListener>();
/**
 * The SIGINT listener that is used if the option `signals` is not set. If SIGINT has other listeners, this listener
 * runs first and removes itself, so that they behave as if it had never been installed.
 */
const defaultInterrupt = new SharedListener("SIGINT", () => process.listenerCount("SIGINT") > 1);
const runningRequests = new RunningRequests();
let expectedRepeat: NodeJS.Signals | undefined;

/**
 * Shuts down gracefully on a signal. It cordons the peer, waits `noticeMs`, closes the servers, waits for running
 * requests and handlers, leaves the cluster, and ends the process with that signal. A second signal ends the process
 * immediately, unless it is a framework in this process re-raising the first. For a `sharedPeer` with `dev`, the call
 * replaces an earlier call with the same signals and the same number of servers. Returns a function that removes the
 * signal listeners.
 *
 * @throws GossipError INVALID_OPTION
 */
export function shutDownOnSignal(peer: PeerOrPromise, options: ShutdownOptions = {}): () => void {
  const { signals = ["SIGTERM"] } = options;
  const areSignals = Array.isArray(signals) && signals.every((each) => each in constants.signals);
  checkOption("signals", areSignals, 'an array of names such as "SIGTERM"');
  const shutdown = new Shutdown("shutDownOnSignal", peer, options, ["signals"]);
  const requests = options.servers?.length ? undefined : runningRequests;
  let hasBegun = false;
  let { exit } = process;
  let echoUntilMs = 0;
  // The listener stays installed during the shutdown. PID 1 ignores signals that have no listener, and libraries such
  // as signal-exit end the process if their listener is the only one.
  const onSignal = (signal: NodeJS.Signals): void => {
    if (monotonicMs() < echoUntilMs) return;
    if (hasBegun) exitWithSignal(signal, exit);
    hasBegun = true;
    // Save `process.exit` now, because the Next.js adapter replaces it during the shutdown.
    ({ exit } = process);
    if (signal === "SIGINT") echoUntilMs = monotonicMs() + ECHO_MS;
    if (runningShutdowns.size === 0) {
      process.on("uncaughtException", ignoreEndedWait);
      dropRepeat(signal);
    }
    const ending = shutdown.run(requests).finally(() => {
      runningShutdowns.delete(ending);
      if (runningShutdowns.size === 0) exitWithSignal(signal, exit);
    });
    runningShutdowns.add(ending);
  };
  const listeners = [...new Set(signals)].map(listenerFor);
  if (options.signals === undefined) listeners.push(defaultInterrupt);
  for (const listener of listeners) listener.add(onSignal);
  requests?.retain(shutdown);
  const remove = (): void => {
    for (const listener of listeners) listener.delete(onSignal);
    if (!hasBegun) requests?.release(shutdown);
  };
  const onStarted = (running: Peer): void => replaceEarlierCall(running, options, remove);
  if (isPromise(peer)) started(peer).then(onStarted, () => {});
  else onStarted(peer);
  return remove;
}

/**
 * For a `sharedPeer` in development, removes the listeners of an earlier `shutDownOnSignal` call with the same signals
 * and number of servers. Such a repeated call comes from a hot-reloaded module.
 */
function replaceEarlierCall(peer: Peer, options: ShutdownOptions, remove: () => void): void {
  if (!new AdapterHost(peer).expectsReloads) return;
  const removers: Map<string, () => void> = Reflect.get(peer, REMOVERS) ?? new Map();
  Reflect.set(peer, REMOVERS, removers);
  const kind = JSON.stringify([options.signals, options.servers?.length]);
  if (removers.has(kind))
    peer.logger.info({ replaced: "shutDownOnSignal" }, "replaced an earlier shutDownOnSignal");
  removers.get(kind)?.();
  removers.set(kind, remove);
}

function listenerFor(signal: NodeJS.Signals): SharedListener {
  const listener = sharedListeners.get(signal) ?? new SharedListener(signal);
  sharedListeners.set(signal, listener);
  return listener;
}

/**
 * Suppresses the signal that frameworks such as Nest raise again after their shutdown hooks have run. A listener cannot
 * tell who sent a signal, so this function wraps `process.kill`. A `process.kill` call is suppressed if another
 * listener has removed itself, as a framework does to get the signal's default action. A call from a timer is judged by
 * its delay instead: a late call comes from a watchdog, and is let through.
 */
function dropRepeat(signal: NodeJS.Signals): void {
  const own: unknown[] = [listenerFor(signal).listener, defaultInterrupt.listener];
  const others = process.listeners(signal).filter((listener) => !own.includes(listener));
  if (others.length === 0) return;
  const kill = process.kill.bind(process);
  const watchdogFromMs = monotonicMs() + SHORTEST_WATCHDOG_MS;
  expectedRepeat = signal;
  process.kill = (pid, sent = "SIGTERM") => {
    if (pid !== process.pid || sent !== expectedRepeat) return kill(pid, sent);
    const hasWithdrawn = others.some((listener) => !process.listeners(signal).includes(listener));
    const isRepeat = isInTimerCallback() ? monotonicMs() < watchdogFromMs : hasWithdrawn;
    if (!isRepeat) return kill(pid, sent);
    expectedRepeat = undefined;
    return true;
  };
}

function isInTimerCallback(): boolean {
  return asyncHooks.executionAsyncResource().constructor?.name === "Timeout";
}

/**
 * Ignores the STOPPED and NOT_READY errors with which a shutdown rejects pending waits, such as `await peer.ready()`.
 * Uncaught, they would crash the process before it has saved its data.
 */
function ignoreEndedWait(error: unknown): void {
  if (error instanceof GossipError && ["STOPPED", "NOT_READY"].includes(error.code)) return;
  if (process.listenerCount("uncaughtException") > 1) return;
  process.removeListener("uncaughtException", ignoreEndedWait);
  nextTick(() => {
    throw error;
  });
}

/**
 * Runs the `exit` listeners, and then kills the process with the signal. PID 1 cannot be killed that way, and exits
 * with 128 plus the signal number.
 */
function exitWithSignal(signal: NodeJS.Signals, exit: typeof process.exit): never {
  expectedRepeat = undefined;
  process.once("exit", () => {
    process.removeAllListeners(signal);
    process.kill(process.pid, signal);
  });
  return exit(128 + constants.signals[signal]);
}
