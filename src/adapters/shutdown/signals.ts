// Runs the shutdown on a signal, and then ends the process.

import asyncHooks from "node:async_hooks";
import { constants } from "node:os";
import { monotonicMs } from "../../base/platform-timers.js";
import { processWide } from "../../base/process-wide.js";
import { AdapterHost } from "../../peer/adapter-host.js";
import type { Peer } from "../../peer/peer.js";
import { exitWithSignal, ignoreEndedWait, isCtrlC, SignalEcho } from "../../peer/process-end.js";
import { Shutdown } from "../../peer/shutdown.js";
import { checkOption } from "../common/option-checks.js";
import { isPromise, type PeerOrPromise, started } from "../common/starting-peer.js";
import { ShutdownCall } from "./call.js";
import { exitWatch } from "./early-exit.js";
import type { ShutdownOptions } from "./options.js";
import { RunningRequests } from "./running-requests.js";
import { SignalListeners } from "./signal-listeners.js";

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
const shutdowns = processWide("shutdown.shutdowns", () => new Map<Shutdown, PeerOrPromise>());
const listeners = processWide("shutdown.listeners", () => new SignalListeners());
const runningRequests = new RunningRequests();
/** The signal that `dropRepeat` is still to suppress. */
const repeat = processWide<{ expected?: NodeJS.Signals | undefined }>(
  "shutdown.repeat",
  () => ({}),
);

/**
 * Shuts down gracefully on a signal. It cordons the peer, waits `noticeMs`, closes the servers, waits for running
 * requests and handlers, leaves the cluster, and ends the process with that signal. The peer's `gracePeriodMs` sets the
 * deadlines. A store's last holder first waits for a successor. A second signal ends that wait, and otherwise ends the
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
export function shutDownOnSignal(peer: PeerOrPromise, options: ShutdownOptions = {}): () => void {
  const { signals = ["SIGTERM"] } = options;
  const areSignals = Array.isArray(signals) && signals.every((each) => each in constants.signals);
  checkOption("signals", areSignals, 'an array of names such as "SIGTERM"');
  const requests = options.servers?.length ? undefined : runningRequests;
  const call = new ShutdownCall("shutDownOnSignal", peer, options, requests);
  let shutdown: Shutdown | undefined;
  let { exit } = process;
  const echo = new SignalEcho();
  // The listener stays installed during the shutdown. PID 1 ignores signals that have no listener, and libraries such
  // as signal-exit end the process if their listener is the only one.
  const onSignal = (signal: NodeJS.Signals): void => {
    if (echo.isExpected) return;
    if (shutdown !== undefined) {
      const waiting = [...shutdowns.keys()].filter((each) => each.skipSuccessorWait());
      if (waiting.length > 0) return;
      end(signal, exit);
    }
    // Save `process.exit` now, because the Next.js adapter replaces it during the shutdown.
    ({ exit } = process);
    echo.expectAfter(signal);
    if (shutdowns.size === 0) {
      process.on("uncaughtException", ignoreEndedWait);
      dropRepeat(signal);
    }
    const own = begin(call, call.peer ?? peer, signal);
    shutdown = own;
    void own.ended.finally(() => {
      if (shutdowns.delete(own) && shutdowns.size === 0) end(signal, exit);
    });
  };
  listeners.add(onSignal, options.signals);
  requests?.retain(call);
  const remove = (): void => {
    listeners.delete(onSignal);
    if (shutdown === undefined) requests?.release(call);
  };
  const onStarted = (running: Peer): void => replaceEarlierCall(running, options, remove);
  if (isPromise(peer)) started(peer).then(onStarted, () => {});
  else onStarted(peer);
  return remove;
}

/** Adds the call to the shutdown that this signal has begun for its peer, or begins that shutdown. */
function begin(call: ShutdownCall, peer: PeerOrPromise, signal: NodeJS.Signals): Shutdown {
  const [begun] = [...shutdowns].find(([each, of]) => each.takesParts && of === peer) ?? [];
  begun?.add(call);
  if (begun !== undefined) return begun;
  const shutdown = new Shutdown(call, { awaitsSuccessor: !isCtrlC(signal) });
  shutdowns.set(shutdown, peer);
  exitWatch.add(call, shutdown.ended);
  return shutdown;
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

function end(signal: NodeJS.Signals, exit: typeof process.exit): never {
  repeat.expected = undefined;
  exitWatch.stop();
  return exitWithSignal(signal, exit);
}
