// Builds the `JoinFacts`: functions that inspect a peer's members and seeds. The join logic uses them to decide how far
// the peer has got in joining its cluster.

import type { JoinFacts } from "../mesh/core/join.js";
import type { Mesh } from "../mesh/mesh.js";
import type { HealthSources } from "./network/peer-health.js";

/**
 * Returns the functions through which the join logic inspects a peer's members and seeds. `hasSeeds` must return false
 * until all seeds in the options have been added.
 */
export function joinFactsOf(
  peer: HealthSources & { readonly mesh: Mesh },
  hasSeeds: () => boolean,
): JoinFacts {
  const { isDev, isOneOff } = peer.setup.options;
  return {
    others: () => {
      const { others } = peer.members;
      // A one-off peer never goes on alone.
      if (isOneOff && others !== "present") return "none";
      return isDev && others === "failed" ? "left" : others;
    },
    leadsToOthers: () => isOneOff || !hasSeeds() || peer.seeds.leadToOthers,
    isListComplete: () => peer.engine.isListComplete,
    oldestAgeMs: (now) => {
      const { liveMembers, wallMs } = peer.mesh.context.membership;
      let oldest = Infinity;
      for (const [address, { generation }] of liveMembers()) {
        if (generation < oldest && peer.members.isWitnessAt(address)) oldest = generation;
      }
      return Math.max(0, wallMs(now) - oldest);
    },
    seedFaults: () => peer.seeds.faults,
  };
}
