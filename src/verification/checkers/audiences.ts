// Determines which processes must have confirmed a wait such as `flush` or `ready` by the time that the wait resolves.
// These processes, called the wait's audience, are those that the waiting peer listed as live for the whole wait.

import type { SimPeer } from "../../simulator/world/sim-peer.js";

/**
 * Tracks the audience of each pending wait (such as `flush`) of a simulated peer. The audience is the set of other
 * processes that must confirm: those that the waiting peer lists as live throughout the wait.
 */
export class Audiences {
  /**
   * For each waiting peer, one set of processes for each of its pending waits. The set holds the processes whose
   * confirmation that wait still requires.
   */
  readonly #open = new Map<SimPeer, Set<Set<SimPeer>>>();

  /**
   * Starts tracking a wait in which `caller` awaits confirmation from `others`. The returned function ends the
   * tracking. It returns those of `others` that kept running and stayed in the caller's member list throughout.
   */
  begin(caller: SimPeer, others: readonly SimPeer[]): () => SimPeer[] {
    const lives = new Map([caller, ...others].map((each) => [each, each.host.life]));
    const isListed = (other: SimPeer): boolean =>
      other.host.life === lives.get(other) &&
      other.native !== undefined &&
      caller.native?.capabilities.live().get(other.address)?.generation ===
        other.native.own.generation;
    const audience = new Set(others.filter(isListed));
    const open = this.#open.get(caller) ?? new Set();
    this.#open.set(caller, open.add(audience));
    return () => {
      open.delete(audience);
      if (caller.host.life !== lives.get(caller)) return [];
      return [...audience].filter((other) => isListed(other) && !other.isLeaving);
    };
  }

  onRemoved(caller: SimPeer, address: string): void {
    for (const audience of this.#open.get(caller) ?? []) {
      for (const other of audience) if (other.address === address) audience.delete(other);
    }
  }
}
