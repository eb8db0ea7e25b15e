// How much of the time honest members are missing from each other's lists: what a hostile member costs a
// cluster in which nothing else is wrong.

import type { SimPeer } from "./sim-peer.js";
import type { Simulator } from "./simulator.js";

/** Watches the honest members of a cluster, all of whom run, until some are given up. */
export class HonestWatch {
  readonly #sim: Simulator;
  readonly #honest: Set<SimPeer>;
  /** When each missing pair went missing, by the addresses of observer and subject. */
  readonly #missing = new Map<string, number>();
  readonly #stop: () => void;
  #atMs: number;
  #lostMs = 0;
  #watchedMs = 0;

  constructor(sim: Simulator, honest: readonly SimPeer[]) {
    this.#sim = sim;
    this.#honest = new Set(honest);
    this.#atMs = sim.nowMs;
    for (const observer of honest) {
      const listed = observer.peer.members();
      for (const { address } of honest) {
        if (!listed.has(address)) this.#missing.set(`${observer.address} ${address}`, sim.nowMs);
      }
    }
    this.#stop = sim.observe({
      onRecordChange: (observer, { address, before, after }) => {
        const subject = sim.peerAt(address);
        if (subject === undefined || !this.#honest.has(observer) || !this.#honest.has(subject)) {
          return;
        }
        const pair = `${observer.address} ${address}`;
        if (before !== undefined && after === undefined) this.#missing.set(pair, sim.nowMs);
        else if (after !== undefined) this.#end(pair);
      },
    });
  }

  /** Stops watching a peer that really goes. From now on it is rightly missing, and misses nobody. */
  giveUp(peer: SimPeer): void {
    this.#count();
    this.#honest.delete(peer);
    for (const pair of [...this.#missing.keys()]) {
      if (pair.split(" ").includes(peer.address)) this.#end(pair);
    }
  }

  /** The share of the time for which one honest member was missing from the list of another, so far. */
  get lostShare(): number {
    this.#count();
    const { nowMs } = this.#sim;
    let lostMs = this.#lostMs;
    for (const sinceMs of this.#missing.values()) lostMs += nowMs - sinceMs;
    return this.#watchedMs === 0 ? 0 : lostMs / this.#watchedMs;
  }

  stop(): void {
    this.#stop();
  }

  /** Adds up the watched time, in milliseconds per pair. */
  #count(): void {
    const { size } = this.#honest;
    this.#watchedMs += (this.#sim.nowMs - this.#atMs) * size * (size - 1);
    this.#atMs = this.#sim.nowMs;
  }

  #end(pair: string): void {
    const sinceMs = this.#missing.get(pair);
    if (sinceMs === undefined) return;
    this.#missing.delete(pair);
    this.#lostMs += this.#sim.nowMs - sinceMs;
  }
}
