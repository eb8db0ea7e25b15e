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
  return {
    others: () => {
      const { others } = peer.members;
      return peer.setup.options.isDev && others === "failed" ? "left" : others;
    },
    leadsToOthers: () => !hasSeeds() || peer.seeds.leadToOthers,
    isListComplete: () => peer.engine.isListComplete,
    oldestAgeMs: (now) => {
      const { liveMembers, wallMs } = peer.mesh.context.membership;
      let oldest = Infinity;
      for (const { generation } of liveMembers().values()) oldest = Math.min(oldest, generation);
      return Math.max(0, wallMs(now) - oldest);
    },
    seedFaults: () => peer.seeds.faults,
  };
}
