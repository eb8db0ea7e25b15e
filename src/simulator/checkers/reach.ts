// Tracks which processes could reach each other, and which were stalled, now and in the recent past. The checkers use
// this to distinguish a false removal from a justified one.

import type { SimProcess } from "../world/processes.js";
import type { SimPeer } from "../world/sim-peer.js";
import type { Simulator } from "../world/simulator.js";

/** A process counts as stalled if its CPU backlog, or its send backlog on a slow link, is longer than this. */
const STALL_MS = 100;

/** The recent fault history of all network paths and processes. */
export class Reach {
  readonly #sim: Simulator;
  readonly #clusterOf: (peer: SimPeer) => number;
  /** When each process was last stalled or affected by a fault. */
  readonly #troubles = new Map<SimProcess, number>();
  /** When all connections of each process were last dropped silently (the fault `forget`). */
  readonly #forgotten = new Map<SimProcess, number>();
  /** When each path was last faulty, keyed by the indexes of its two hosts. */
  readonly #faults = new Map<string, number>();

  constructor(sim: Simulator, clusterOf: (peer: SimPeer) => number = () => 0) {
    this.#sim = sim;
    this.#clusterOf = clusterOf;
  }

  /** Records that a process has just stalled, or was affected by a fault such as a crash or a pause. */
  noteTrouble(process: SimProcess): void {
    this.#troubles.set(process, this.#sim.nowMs);
  }

  /** Records that all of a process's connections were dropped silently. */
  noteForgotten(process: SimProcess): void {
    this.#forgotten.set(process, this.#sim.nowMs);
  }

  /**
   * True if the process's connections were dropped silently during the last `2 * withinMs`. The period is doubled
   * because most peers cannot reach the process until they have reopened their links to it.
   */
  wasForgotten(process: SimProcess, withinMs: number): boolean {
    const atMs = this.#forgotten.get(process) ?? Number.NEGATIVE_INFINITY;
    return this.#sim.nowMs - atMs <= 2 * withinMs;
  }

  /** Call before the network changes, to record that the current faults lasted until now. */
  noteFaults(): void {
    const { nowMs, processes } = this.#sim;
    for (const a of processes) {
      for (const b of processes) {
        if (a !== b && this.#isFaulty(a, b)) this.#faults.set(pathOf(a, b), nowMs);
      }
    }
  }

  /** True if the process ran without a stall or fault during the last `withinMs`. */
  wasSound(process: SimProcess, withinMs: number): boolean {
    const { host } = process;
    if (!host.isRunning || host.isPaused || host.isBlocked || host.cpuFactor !== 1) return false;
    if (Math.max(host.backlogMs, host.sendBacklogMs) > STALL_MS) {
      this.noteTrouble(process);
      return false;
    }
    return this.#sim.nowMs - (this.#troubles.get(process) ?? Number.NEGATIVE_INFINITY) > withinMs;
  }

  /** True if the path between two processes worked in both directions during the last `withinMs`. */
  wasWhole(a: SimProcess, b: SimProcess, withinMs: number): boolean {
    if (this.#isFaulty(a, b) || this.#isFaulty(b, a)) return false;
    const { nowMs } = this.#sim;
    return [pathOf(a, b), pathOf(b, a)].every(
      (path) => nowMs - (this.#faults.get(path) ?? Number.NEGATIVE_INFINITY) > withinMs,
    );
  }

  /**
   * Counts the other peers in the process's cluster that were healthy during the last `withinMs` (`sound`), and how
   * many of them it could reach throughout (`reached`).
   */
  othersOf(process: SimPeer, withinMs: number): { sound: number; reached: number } {
    let [sound, reached] = [0, 0];
    const cluster = this.#clusterOf(process);
    for (const other of this.#sim.peers) {
      if (other === process || !this.wasSound(other, withinMs)) continue;
      if (other.hasYielded || this.#clusterOf(other) !== cluster) continue;
      sound += 1;
      if (this.wasWhole(process, other, withinMs)) reached += 1;
    }
    return { sound, reached };
  }

  #isFaulty(from: SimProcess, to: SimProcess): boolean {
    const { network } = this.#sim;
    const [a, b] = [from.host, to.host];
    const isLossy = network.lossRate(a, b) > 0 || network.isTooLarge(a, b);
    return isLossy || network.isCut(a, b) || network.isRefused(a, b);
  }
}

function pathOf(from: SimProcess, to: SimProcess): string {
  return `${from.host.index} ${to.host.index}`;
}
