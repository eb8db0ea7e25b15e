// Runs the shutdown on a signal, and then ends the process.

import { constants } from "node:os";
import { processWide } from "../../base/process-wide.js";
import {
  firstAndLater,
  isCtrlC,
  isUnderPm2,
  processSignals,
  STOP_SIGNALS,
} from "../../base/system/process-signals.js";
import { AdapterHost } from "../../peer/adapter-host.js";
import type { Peer } from "../../peer/peer.js";
import { ignoreEndedWait } from "../../peer/process-end.js";
import { Shutdown } from "../../peer/shutdown.js";
import { checkOption } from "../common/option-checks.js";
import { isPromise, type PeerOrPromise, started } from "../common/starting-peer.js";
import { ShutdownCall } from "./call.js";
import { exitWatch } from "./early-exit.js";
import type { ShutdownOptions } from "./options.js";
import { RunningRequests } from "./running-requests.js";

/**
 * The property of the peer that holds, for each earlier `shutDownOnSignal` call, the function that removes its
 * listeners. It is a global symbol because each hot reload may have its own copy of this module.
 */
const REMOVERS = Symbol.for("gossip.shutdown.removers");

/** The running shutdowns in this process, each with its peer. The last to finish exits the process. */
const shutdowns = processWide("shutdown.shutdowns", () => new Map<Shutdown, PeerOrPromise>());
/** The calls whose option `signals` names both stop signals. */
const namingBoth = processWide("shutdown.namingBoth", () => new Set<ShutdownCall>());
const runningRequests = new RunningRequests();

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
  let hasBegun = false;
  let { exit } = process;
  const onFirst = (signal: NodeJS.Signals): void => {
    hasBegun = true;
    // Save `process.exit` now, because the Next.js adapter replaces it during the shutdown.
    ({ exit } = process);
    if (shutdowns.size === 0) {
      process.on("uncaughtException", ignoreEndedWait);
      processSignals.dropRepeat(signal);
    }
    const shutdown = begin(call, call.peer ?? peer, signal);
    void shutdown.ended.finally(() => {
      if (shutdowns.delete(shutdown) && shutdowns.size === 0) end(signal, exit);
    });
  };
  const onLater = (signal: NodeJS.Signals): void => {
    const waiting = [...shutdowns.keys()].filter((each) => each.skipSuccessorWait());
    if (waiting.length === 0) end(signal, exit);
  };
  // The handler stays during the shutdown. PID 1 ignores signals that have no listener, and libraries such as
  // signal-exit end the process if their listener is the only one.
  const onSignal = firstAndLater(onFirst, onLater);
  const stops = [processSignals.listen(signals, onSignal)];
  if (options.signals === undefined)
    stops.push(processSignals.listen(["SIGINT"], onSignal, yieldsInterrupt));
  if (STOP_SIGNALS.every((signal) => signals.includes(signal))) namingBoth.add(call);
  requests?.retain(call);
  const remove = (): void => {
    for (const stop of stops) stop();
    namingBoth.delete(call);
    if (!hasBegun) requests?.release(call);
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

/** Whether a call without the option `signals` leaves SIGINT to the program's other listeners. */
function yieldsInterrupt(): boolean {
  return !isUnderPm2() && namingBoth.size === 0;
}

function end(signal: NodeJS.Signals, exit: typeof process.exit): never {
  exitWatch.stop();
  return processSignals.end(signal, exit);
}
