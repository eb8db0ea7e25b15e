// Counts who no longer lists whom.

import type { TableChange } from "../../../src/membership/core/table/membership-table.js";
import type { SimPeer } from "../../../src/simulator/world/sim-peer.js";
import type { Simulator } from "../../../src/simulator/world/simulator.js";

/** The removals from the lists of running peers, from one moment on. */
export interface Removals {
  readonly count: number;
  by(observer: SimPeer): number;
  of(subject: SimPeer): number;
  /** Those of the peers that are removed by others of them. */
  among(peers: readonly SimPeer[]): number;
}

/** Counts from now on. */
export function removalsIn(sim: Simulator): Removals {
  const pairs: { readonly by: string; readonly of: string }[] = [];
  sim.observe({
    onRecordChange: ({ address: by }, { address: of, before, after }) => {
      if (before !== undefined && after === undefined) pairs.push({ by, of });
    },
  });
  return {
    get count() {
      return pairs.length;
    },
    by: ({ address }) => pairs.filter(({ by }) => by === address).length,
    of: ({ address }) => pairs.filter(({ of }) => of === address).length,
    among: (peers) => {
      const addresses = new Set(peers.map(({ address }) => address));
      return pairs.filter(({ by, of }) => addresses.has(by) && addresses.has(of)).length;
    },
  };
}

/** Counts those changes of what is held of members that are meant, from now on. */
export function changesIn(
  sim: Simulator,
  isMeant: (observer: SimPeer, change: TableChange) => boolean = () => true,
): { readonly count: number } {
  const changes = { count: 0 };
  sim.observe({
    onTableChange: (observer, change) => {
      if (isMeant(observer, change)) changes.count += 1;
    },
  });
  return changes;
}
