// Compatibility code that the admin service keeps for clients of earlier releases.

import type { PeerStats } from "gossip/internal/peer.js";
import { AdminService } from "../../gen/gossip/admin/v1/admin_pb.js";

const FIRST_METHODS: ReadonlySet<string> = new Set([
  "ListMembers",
  "WatchMembers",
  "GetInfo",
  "SetInfo",
  "Join",
  "Leave",
  "Forget",
  "Explain",
  "ListLinks",
  "WatchReach",
  "WatchEvents",
  "GetStats",
  "GetHealth",
]);

/** The methods of the first release, which ignore unknown JSON fields. Later methods reject them. */
export const LENIENT_SERVICE: typeof AdminService = {
  ...AdminService,
  methods: AdminService.methods.filter(({ name }) => FIRST_METHODS.has(name)),
};

/**
 * Returns the old names of renamed figures, which `flatFigures` omits. Old names of per-kind counters are left out,
 * because sums would count them twice.
 */
export function deprecatedFigures({ queues }: PeerStats): Record<string, number> {
  const { length, limit } = queues.deadMembers;
  return { "queues.goneMembers.length": length, "queues.goneMembers.limit": limit };
}
