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

/**
 * The admin service, reduced to the methods that the first release had. These methods ignore unknown JSON fields in a
 * request, while newer methods reject such fields.
 */
export const LENIENT_SERVICE: typeof AdminService = {
  ...AdminService,
  methods: AdminService.methods.filter(({ name }) => FIRST_METHODS.has(name)),
};

/**
 * Returns renamed statistics under their old names, for older clients. `flatFigures` has only the new names. Counters
 * that are split by kind get no old name, because a client that sums all kinds would count the same events twice.
 */
export function deprecatedFigures({ queues }: PeerStats): Record<string, number> {
  const { length, limit } = queues.deadMembers;
  return { "queues.goneMembers.length": length, "queues.goneMembers.limit": limit };
}
