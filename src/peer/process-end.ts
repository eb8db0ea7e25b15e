// Ends the process after its shutdowns, and replaces the default action of the stop signals for peers that hold data.

import { constants } from "node:os";
import { isatty } from "node:tty";
import { GossipError } from "../base/core/errors.js";
import { nextTick, nextTurn, pause, waitAtMost } from "../base/platform-timers.js";
import { processWide } from "../base/process-wide.js";
import { isDeployed, type LeavingPeer, Shutdown, stopTakingWork } from "./shutdown.js";
import { DEFAULT_GRACE_PERIOD_MS } from "./shutdown-deadlines.js";

const STOP_SIGNALS = ["SIGTERM", "SIGINT"] as const;

/**
 * Distinguishes a duplicate of a signal (an echo) from a deliberate second signal. A terminal, systemd and dumb-init
 * signal a whole process group, in which npm or `node --watch` forwards the signal again.
 */
export class SignalEcho {
  isExpected = false;

  expectAfter(signal: NodeJS.Signals): void {
    this.isExpected = true;
    // Wait one more event-loop iteration, which delivers any echo that arrived while the loop was busy.
    void pause(signal === "SIGINT" ? 500 : 100)
      .then(() => nextTurn())
      .then(() => {
        this.isExpected = false;
      });
  }
}

/** Whether PM2 runs this process. It stops a process with SIGINT. */
export function isUnderPm2(): boolean {
  return process.env["pm_id"] !== undefined;
}

/**
 * Whether the signal probably comes from Ctrl-C, after which no successor starts. SIGINT alone does not show that,
 * because some platforms stop a process with it.
 */
export function isCtrlC(signal: NodeJS.Signals): boolean {
  return signal === "SIGINT" && !isUnderPm2() && [0, 1, 2].some((each) => isatty(each));
}

/**
 * Where a stop signal would kill the process, lets the peers that hold stores, shards or singletons leave first.
 *
 * If a signal has other listeners, they decide when the process ends. This listener then removes itself before they
 * run, because libraries such as signal-exit raise the signal again only if their listener is the only one. This
 * listener is added again when the last other listener is removed, so that it receives the re-raised signal.
 */
class Holders {
  /** The latest stop signal that this listener has seen. */
  signal: NodeJS.Signals | undefined;
  readonly #peers = new Set<LeavingPeer>();
  readonly #shutdowns: Shutdown[] = [];
  readonly #echo = new SignalEcho();
  #isLeaving = false;
  /**
   * Whether another listener was removed in this tick. A listener from `prependOnceListener` is removed before this
   * listener runs, so the listener count misses it.
   */
  #hasOtherJustGone = false;

  add(peer: LeavingPeer): void {
    if (this.#peers.size === 0) {
      for (const signal of STOP_SIGNALS) process.prependListener(signal, this.listener);
      process.on("removeListener", this.#onListenerRemoved);
    }
    this.#peers.add(peer);
  }

  delete(peer: LeavingPeer): void {
    if (this.#peers.delete(peer) && this.#peers.size === 0 && !this.#isLeaving) this.release();
  }

  release(): void {
    process.off("removeListener", this.#onListenerRemoved);
    for (const signal of STOP_SIGNALS) process.off(signal, this.listener);
  }

  readonly listener = (signal: NodeJS.Signals): void => {
    if (this.#echo.isExpected) return;
    this.signal = signal;
    if (process.listenerCount(signal) > 1 || this.#hasOtherJustGone) this.#yield(signal);
    else if (!this.#isLeaving && !this.#areAllLeaving) void this.#leave(signal);
    else if (!this.#shutdowns.map((each) => each.skipSuccessorWait()).includes(true))
      exitWithSignal(signal);
  };

  readonly #onListenerRemoved = (event: string | symbol): void => {
    const signal = STOP_SIGNALS.find((each) => each === event);
    if (signal === undefined) return;
    if (process.listenerCount(signal) === 0) process.on(signal, this.listener);
    this.#hasOtherJustGone = true;
    nextTick(() => {
      this.#hasOtherJustGone = false;
    });
  };

  get #areAllLeaving(): boolean {
    return [...this.#peers].every(({ runtime }) => runtime.shutdown.aborted);
  }

  #yield(signal: NodeJS.Signals): void {
    process.off(signal, this.listener);
    // Keep taking work after SIGINT, because the program may handle that signal and keep running.
    if (signal === "SIGINT" && !isUnderPm2()) return;
    // The shards move to other holders while the program finishes its work.
    void nextTurn().then(() => {
      for (const peer of this.#peers) if (!peer.runtime.shutdown.aborted) stopTakingWork(peer);
    });
  }

  async #leave(signal: NodeJS.Signals): Promise<void> {
    this.#isLeaving = true;
    this.#echo.expectAfter(signal);
    process.on("uncaughtException", ignoreEndedWait);
    const leaves = Array.from(this.#peers, (peer) => {
      // On a laptop, no platform routes requests or starts a successor.
      if (isCtrlC(signal) || !isDeployed(peer))
        return waitAtMost(DEFAULT_GRACE_PERIOD_MS, () => peer.leave());
      const shutdown = new Shutdown({ peer }, { awaitsSuccessor: true });
      this.#shutdowns.push(shutdown);
      return shutdown.ended.then(() => peer.stop());
    });
    await Promise.allSettled(leaves);
    exitWithSignal(signal);
  }
}

export const holders = processWide("holders", () => new Holders());

/**
 * Makes the peer leave on a stop signal. The listeners are added only once the peer has something to hand over, because
 * a signal with a listener cannot kill a process whose event loop is blocked.
 */
export function leaveOnStopSignal(peer: LeavingPeer): void {
  const { runtime } = peer;
  runtime.features.shards.onFirstHost = () => holders.add(peer);
  runtime.onStopped = () => holders.delete(peer);
}

/**
 * Ignores the STOPPED and NOT_READY errors with which a shutdown rejects pending waits, such as `await peer.ready()`.
 * Uncaught, they would crash the process before it has saved its data.
 */
export function ignoreEndedWait(error: unknown): void {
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
export function exitWithSignal(signal: NodeJS.Signals, exit = process.exit): never {
  holders.release();
  process.once("exit", () => {
    process.removeAllListeners(signal);
    process.kill(process.pid, signal);
  });
  return exit(128 + constants.signals[signal]);
}
