// Measures the fraction of time for which honest members are missing from each other's lists. That is the damage that a
// hostile member does to an otherwise healthy cluster.

import type { SimPeer } from "../../../src/simulator/world/sim-peer.js";
import type { Simulator } from "../../../src/simulator/world/simulator.js";

/** Watches the member lists of a cluster's honest members, which are all expected to keep running. */
export class HonestWatch {
  readonly #sim: Simulator;
  readonly #honest: Set<SimPeer>;
  /** When each missing member was removed, keyed by the addresses of the observer and the missing member. */
  readonly #missing = new Map<string, number>();
  readonly stop: () => void;
  readonly #startMs: number;
  #lostMs = 0;

  constructor(sim: Simulator, honest: readonly SimPeer[]) {
    this.#sim = sim;
    this.#honest = new Set(honest);
    this.#startMs = sim.nowMs;
    for (const observer of honest) {
      const listed = observer.peer.members();
      for (const { address } of honest) {
        if (!listed.has(address)) this.#missing.set(`${observer.address} ${address}`, sim.nowMs);
      }
    }
    this.stop = sim.observe({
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

  /**
   * The fraction of the time so far for which an honest member was missing from another's list, averaged over all
   * pairs.
   */
  get lostShare(): number {
    const { nowMs } = this.#sim;
    let lostMs = this.#lostMs;
    for (const sinceMs of this.#missing.values()) lostMs += nowMs - sinceMs;
    const { size } = this.#honest;
    const watchedMs = (nowMs - this.#startMs) * size * (size - 1);
    return watchedMs === 0 ? 0 : lostMs / watchedMs;
  }

  #end(pair: string): void {
    const sinceMs = this.#missing.get(pair);
    if (sinceMs === undefined) return;
    this.#missing.delete(pair);
    this.#lostMs += this.#sim.nowMs - sinceMs;
  }
}
