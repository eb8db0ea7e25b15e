// Determines which processes a confirmation must cover (its audience): those that the caller listed as live for the
// whole wait.

import type { SimPeer } from "../../simulator/world/sim-peer.js";

/** Tracks the audience of each wait that is in progress. */
export class Audiences {
  /** The audiences of the waits in progress, by caller. */
  readonly #open = new Map<SimPeer, Set<Set<SimPeer>>>();

  /**
   * Starts tracking a wait. The returned function ends it, and returns the processes that stayed live and listed
   * throughout.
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
