// Determines which processes must have acknowledged a call such as `flush` or `ready` before the call resolves. These
// processes, the call's audience, are those that the caller listed as live for the whole duration of the call.

import type { SimPeer } from "../../../src/simulator/world/sim-peer.js";

/**
 * Tracks which processes must acknowledge each pending call (such as `flush`) of a simulated peer. These processes, the
 * call's audience, are those that the caller lists as live for the whole duration of the call.
 */
export class Audiences {
  /**
   * For each peer, one set for each of its pending calls (such as `flush`). The set holds the processes that must
   * acknowledge the call.
   */
  readonly #open = new Map<SimPeer, Set<Set<SimPeer>>>();

  /**
   * Starts tracking a wait in which `caller` awaits confirmation from `others`. The returned function ends the
   * tracking. It returns those of `others` that kept running, stayed in the caller's member list throughout, and are
   * not leaving.
   */
  begin(caller: SimPeer, others: readonly SimPeer[]): () => SimPeer[] {
    const lives = new Map([caller, ...others].map((each) => [each, each.host.life]));
    const isListed = (other: SimPeer): boolean =>
      other.host.life === lives.get(other) &&
      other.native !== undefined &&
      caller.native?.capabilities.live().get(other.address)?.generation ===
        other.native.own.generation;
    const audience = new Set(others.filter(isListed));
    const open = this.#open.getOrInsert(caller, new Set()).add(audience);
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
