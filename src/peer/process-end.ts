// Where a stop signal would kill the process, lets the peers that hold stores, shards or singletons leave first.

import { GossipError } from "../base/core/errors.js";
import { nextTick, nextTurn, waitAtMost } from "../base/platform-timers.js";
import { processWide } from "../base/process-wide.js";
import {
  type Fallback,
  firstAndLater,
  isCtrlC,
  isUnderPm2,
  processSignals,
} from "../base/system/process-signals.js";
import { isDeployed, type LeavingPeer, Shutdown, stopTakingWork } from "./shutdown.js";
import { DEFAULT_GRACE_PERIOD_MS } from "./shutdown-deadlines.js";

class Holders implements Fallback {
  readonly #peers = new Set<LeavingPeer>();
  readonly #shutdowns: Shutdown[] = [];
  #isLeaving = false;

  add(peer: LeavingPeer): void {
    if (this.#peers.size === 0) processSignals.setFallback(this);
    this.#peers.add(peer);
  }

  delete(peer: LeavingPeer): void {
    if (this.#peers.delete(peer) && this.#peers.size === 0 && !this.#isLeaving)
      processSignals.setFallback(undefined);
  }

  readonly onUnhandled = firstAndLater(
    (signal) => {
      const areAllLeaving = this.#peers.values().every(({ runtime }) => runtime.shutdown.aborted);
      if (areAllLeaving) processSignals.end(signal);
      else void this.#leave(signal);
    },
    (signal) => {
      const waiting = this.#shutdowns.filter((each) => each.skipSuccessorWait());
      if (waiting.length === 0) processSignals.end(signal);
    },
  );

  onHandled(signal: NodeJS.Signals): void {
    // Keep taking work after SIGINT, because the program may handle that signal and keep running.
    if (signal === "SIGINT" && !isUnderPm2()) return;
    // The shards move to other holders while the program finishes its work.
    void nextTurn().then(() => {
      for (const peer of this.#peers) if (!peer.runtime.shutdown.aborted) stopTakingWork(peer);
    });
  }

  async #leave(signal: NodeJS.Signals): Promise<void> {
    this.#isLeaving = true;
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
    processSignals.end(signal);
  }
}

export const holders = processWide("holding-peers", () => new Holders());

/**
 * Makes the peer leave on a stop signal. The listeners are added only once the peer has something to hand over, because
 * a signal with a listener cannot kill a process whose event loop is blocked.
 */
export function leaveOnStopSignal(peer: LeavingPeer): void {
  const { runtime } = peer;
  runtime.onFirstShare = () => holders.add(peer);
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
