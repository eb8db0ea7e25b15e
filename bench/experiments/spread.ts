// Tracks the spread of an update: which peers have it, and when each got it.

import type { SimPeer } from "../../src/simulator/world/sim-peer.js";
import type { Cluster } from "./cluster.js";

/** Makes one update of a peer's info, and tracks its spread. */
export class Spread {
  /** For each other peer that has received the update, how long that took. */
  readonly timesMs: number[] = [];
  readonly #others: number;

  constructor(cluster: Cluster, owner: SimPeer, name: string) {
    const { sim } = cluster;
    const startMs = sim.nowMs;
    const others = new Set(sim.running.filter((peer) => peer !== owner));
    this.#others = others.size;
    cluster.onChange((observer, { address, after }) => {
      if (address !== owner.address || after?.name !== name) return;
      if (others.delete(observer)) this.timesMs.push(sim.nowMs - startMs);
    });
    owner.peer.updateInfo({ name });
  }

  /** True once all other peers have received the update. */
  get isDone(): boolean {
    return this.timesMs.length === this.#others;
  }

  /** The fraction of the other peers that have received the update. */
  get share(): number {
    return this.#others === 0 ? 1 : this.timesMs.length / this.#others;
  }
}
