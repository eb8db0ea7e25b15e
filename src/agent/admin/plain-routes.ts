// Maps the paths of the plain API to the methods of the admin service.

import { AdminService } from "../gen/gossip/admin/v1/admin_pb.js";
import type { AdminActions } from "./admin-service.js";
import { type PlainRoute, streamRoute, unaryRoute } from "./plain-api.js";

/** The read-only routes. Actions are available only as RPC methods. */
export function plainRoutes(actions: AdminActions): readonly PlainRoute[] {
  const { method } = AdminService;
  return [
    // Plain HTTP clients have no limit on the response size.
    unaryRoute("/v1/members", method.listMembers, (request) => {
      return actions.listMembers(request, Number.POSITIVE_INFINITY);
    }),
    streamRoute("/v1/members/watch", method.watchMembers, (request, signal) =>
      actions.watchMembers(request, signal),
    ),
    unaryRoute("/v1/info", method.getInfo, () => actions.getInfo()),
    unaryRoute("/v1/explain", method.explain, (request) => actions.explain(request)),
    unaryRoute("/v1/owners", method.getOwners, (request) => actions.getOwners(request)),
    unaryRoute("/v1/owners/spread", method.getKeySpread, () => actions.getKeySpread()),
    unaryRoute("/v1/shards", method.listShards, (request) => actions.listShards(request)),
    unaryRoute("/v1/topics", method.listTopics, () => actions.topics.list()),
    unaryRoute("/v1/topic", method.getTopic, (request) => actions.topics.get(request)),
    unaryRoute("/v1/messages", method.pollMessages, (request, signal) =>
      actions.topics.poll(request, signal),
    ),
    unaryRoute("/v1/state", method.listState, () => actions.state.list()),
    unaryRoute("/v1/map", method.listMapEntries, (request) => actions.state.entries(request)),
    unaryRoute("/v1/map/entry", method.getMapEntry, (request) => actions.state.get(request)),
    streamRoute("/v1/map/watch", method.watchMap, (request, signal) =>
      actions.state.watch(request, signal),
    ),
    unaryRoute("/v1/presence", method.listPresence, (request) => actions.state.presence(request)),
    unaryRoute("/v1/links", method.listLinks, (request) => actions.listLinks(request)),
    unaryRoute("/v1/round-trip", method.measureRoundTrip, (request) =>
      actions.measureRoundTrip(request),
    ),
    streamRoute("/v1/reach", method.watchReach, (request, signal) =>
      actions.watchReach(request, signal),
    ),
    streamRoute("/v1/events", method.watchEvents, (request, signal) =>
      actions.watchEvents(request, signal),
    ),
    unaryRoute("/v1/diagnosis", method.diagnose, () => actions.diagnosis.run()),
    unaryRoute("/v1/stats", method.getStats, () => actions.getStats()),
    unaryRoute("/v1/stats/history", method.getStatsHistory, (request) =>
      actions.getStatsHistory(request),
    ),
    unaryRoute(
      "/v1/health",
      method.getHealth,
      () => actions.getHealth(),
      (health) => health.joined,
    ),
  ];
}
