// Who a confirmation speaks for: the processes that the caller listed as live for the whole wait.

import type { SimPeer } from "../../simulator/world/sim-peer.js";

/** The audiences of all processes. */
export class Audiences {
  /** The audiences that are still wanted, by their caller. */
  readonly #open = new Map<SimPeer, Set<Set<SimPeer>>>();

  /** Returns a function that ends the wait, and gives the processes that have stayed. */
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
