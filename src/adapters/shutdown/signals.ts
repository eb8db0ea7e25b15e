// Runs the shutdown on a signal, and then ends the process.

import asyncHooks from "node:async_hooks";
import { constants } from "node:os";
import { GossipError } from "../../base/core/errors.js";
import { monotonicMs, nextTick } from "../../base/platform-timers.js";
import { AdapterHost } from "../../peer/adapter-host.js";
import type { Peer } from "../../peer/peer.js";
import { checkOption } from "../common/option-checks.js";
import { isPromise, type PeerOrPromise, started } from "../common/starting-peer.js";
import { ShutdownCall } from "./call.js";
import { exitWatch } from "./early-exit.js";
import { watchInterrupt } from "./lost-interrupt.js";
import type { AnyServerOptions, ShutdownOptions } from "./options.js";
import { olderShutdowns, processWide } from "./process-wide.js";
import { RunningRequests } from "./running-requests.js";
import type { AnyServer } from "./server-closer.js";
import { Shutdown } from "./shutdown.js";
import { SignalListeners } from "./signal-listeners.js";

/**
 * After a SIGINT has started the shutdown, any further signal within this many milliseconds is ignored instead of
 * ending the process. npm and `node --watch` forward Ctrl-C, so the process receives it twice.
 */
const ECHO_MS = 500;
/**
 * Another library may raise the shutdown signal again from a timer. Within this time of the first signal, the repeat is
 * suppressed, because the timer has probably only waited for a clean-up such as flushing logs. A later repeat is
 * treated as a watchdog, and may kill the process.
 */
const SHORTEST_WATCHDOG_MS = 1_500;
/**
 * The property of the peer that holds, for each earlier `shutDownOnSignal` call, the function that removes its
 * listeners. It is a global symbol because each hot reload may have its own copy of this module.
 */
const REMOVERS = Symbol.for("gossip.shutdown.removers");

/** The running shutdowns in this process, each with its peer. The last to finish exits the process. */
const shutdowns = processWide("shutdowns", () => new Map<Shutdown, PeerOrPromise>());
const listeners = processWide("listeners", () => new SignalListeners());
const runningRequests = new RunningRequests();
/** The signal that `dropRepeat` is still to suppress. */
const repeat = processWide<{ expected?: NodeJS.Signals | undefined }>("repeat", () => ({}));

/**
 * Shuts down gracefully on a signal. It cordons the peer, waits `noticeMs`, closes the servers, waits for running
 * requests and handlers, leaves the cluster, and ends the process with that signal. The peer's `gracePeriodMs` sets the
 * deadlines, and lets a store's last holder wait for a successor. A second signal ends that wait, and otherwise ends the
 * process immediately. Several calls for one peer make one shutdown, with the longest `noticeMs`, all servers and every
 * callback. Returns a function that removes the signal listeners.
 *
 * ```ts
 * import { createServer } from "node:http";
 * import { shutDownOnSignal } from "gossip/http";
 *
 * const server = createServer().listen(3000);
 * shutDownOnSignal(peer, { servers: [server] });
 * ```
 *
 * @throws GossipError INVALID_OPTION
 */
export function shutDownOnSignal(peer: PeerOrPromise, options?: ShutdownOptions): () => void;
/** This overload also takes servers with `stop`, such as Bun's. */
export function shutDownOnSignal(peer: PeerOrPromise, options?: AnyServerOptions): () => void;
/** Repeats the first signature, because `Parameters` reads the last one. */
export function shutDownOnSignal(peer: PeerOrPromise, options?: ShutdownOptions): () => void;
export function shutDownOnSignal(
  peer: PeerOrPromise,
  options: ShutdownOptions<AnyServer> = {},
): () => void {
  const { signals = ["SIGTERM"] } = options;
  const areSignals = Array.isArray(signals) && signals.every((each) => each in constants.signals);
  checkOption("signals", areSignals, 'an array of names such as "SIGTERM"');
  const requests = options.servers?.length ? undefined : runningRequests;
  const call = new ShutdownCall("shutDownOnSignal", peer, options, requests);
  let shutdown: Shutdown | undefined;
  let { exit } = process;
  let echoUntilMs = 0;
  // The listener stays installed during the shutdown. PID 1 ignores signals that have no listener, and libraries such
  // as signal-exit end the process if their listener is the only one.
  const onSignal = (signal: NodeJS.Signals): void => {
    if (monotonicMs() < echoUntilMs) return;
    if (shutdown !== undefined) {
      const waiting = [...shutdowns.keys()].filter((each) => each.endSuccessorWait());
      if (waiting.length > 0) return;
      exitWithSignal(signal, exit);
    }
    // Save `process.exit` now, because the Next.js adapter replaces it during the shutdown.
    ({ exit } = process);
    if (signal === "SIGINT") echoUntilMs = monotonicMs() + ECHO_MS;
    if (shutdowns.size === 0) {
      process.on("uncaughtException", ignoreEndedWait);
      dropRepeat(signal);
    }
    shutdown = begin(call, call.peer ?? peer, () => exitWithSignal(signal, exit));
  };
  listeners.add(onSignal, options.signals);
  requests?.retain(call);
  const unwatch = options.signals === undefined ? watchInterrupt(call, listeners) : undefined;
  const remove = (): void => {
    unwatch?.();
    listeners.delete(onSignal);
    if (shutdown === undefined) requests?.release(call);
  };
  const onStarted = (running: Peer): void => replaceEarlierCall(running, options, remove);
  if (isPromise(peer)) started(peer).then(onStarted, () => {});
  else onStarted(peer);
  return remove;
}

/** Adds the call to the shutdown that this signal has begun for its peer, or begins that shutdown. */
function begin(call: ShutdownCall, peer: PeerOrPromise, exit: () => void): Shutdown {
  const [begun] = [...shutdowns].find(([each, of]) => each.takesCalls && of === peer) ?? [];
  begun?.add(call);
  const shutdown = begun ?? new Shutdown(call);
  shutdowns.set(shutdown, peer);
  const older = olderShutdowns();
  older?.add(shutdowns);
  void shutdown.ended.finally(() => {
    if (!shutdowns.delete(shutdown) || shutdowns.size > 0) return;
    older?.delete(shutdowns);
    if (older?.isEmpty !== false) exit();
  });
  return shutdown;
}

/**
 * For a `sharedPeer` in development, removes the listeners of an earlier `shutDownOnSignal` call with the same signals
 * and number of servers. Such a repeated call comes from a hot-reloaded module.
 */
function replaceEarlierCall(
  peer: Peer,
  options: ShutdownOptions<AnyServer>,
  remove: () => void,
): void {
  if (!new AdapterHost(peer).expectsReloads) return;
  const removers: Map<string, () => void> = Reflect.get(peer, REMOVERS) ?? new Map();
  Reflect.set(peer, REMOVERS, removers);
  const kind = JSON.stringify([options.signals, options.servers?.length]);
  if (removers.has(kind))
    peer.logger.info({ replaced: "shutDownOnSignal" }, "replaced an earlier shutDownOnSignal");
  removers.get(kind)?.();
  removers.set(kind, remove);
}

/**
 * Frameworks such as Nest raise the signal again after their shutdown hooks have run, which would end the process
 * early. This function suppresses that repeat by wrapping `process.kill`, because a listener cannot tell who sent a
 * signal.
 *
 * A `process.kill` call from a timer is suppressed only before `SHORTEST_WATCHDOG_MS` has passed; a later call is taken
 * for a watchdog. Any other call is suppressed if another signal listener has removed itself, as a framework does
 * before it raises the signal again.
 */
function dropRepeat(signal: NodeJS.Signals): void {
  const others = listeners.othersOf(signal);
  if (others.length === 0) return;
  const kill = process.kill.bind(process);
  const watchdogFromMs = monotonicMs() + SHORTEST_WATCHDOG_MS;
  repeat.expected = signal;
  process.kill = (pid, sent = "SIGTERM") => {
    if (pid !== process.pid || sent !== repeat.expected) return kill(pid, sent);
    const hasWithdrawn = others.some((listener) => !process.listeners(signal).includes(listener));
    const isRepeat = isInTimerCallback() ? monotonicMs() < watchdogFromMs : hasWithdrawn;
    if (!isRepeat) return kill(pid, sent);
    repeat.expected = undefined;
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
  repeat.expected = undefined;
  exitWatch.stop();
  process.once("exit", () => {
    process.removeAllListeners(signal);
    process.kill(process.pid, signal);
  });
  return exit(128 + constants.signals[signal]);
}
