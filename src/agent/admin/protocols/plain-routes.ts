// Maps the read-only HTTP GET paths under `/v1` to the methods of the admin service.

import { AdminService } from "../../gen/gossip/admin/v1/admin_pb.js";
import type { AdminMethods } from "../common/admin-methods.js";
import { type PlainRoute, streamRoute, unaryRoute } from "./plain-api.js";

/** The read-only routes. Actions are available only as RPC methods. */
export function plainRoutes(methods: AdminMethods): readonly PlainRoute[] {
  const { method } = AdminService;
  return [
    unaryRoute("/v1/members", method.listMembers, methods.listMembers),
    streamRoute("/v1/members/watch", method.watchMembers, methods.watchMembers),
    unaryRoute("/v1/info", method.getInfo, methods.getInfo),
    unaryRoute("/v1/explain", method.explain, methods.explain),
    unaryRoute("/v1/owners", method.getOwners, methods.getOwners),
    unaryRoute("/v1/owners/spread", method.getKeySpread, methods.getKeySpread),
    unaryRoute("/v1/shards", method.listShards, methods.listShards),
    unaryRoute("/v1/stores", method.listStores, methods.listStores),
    unaryRoute("/v1/redis", method.getRedisStatus, methods.getRedisStatus),
    unaryRoute("/v1/topics", method.listTopics, methods.listTopics),
    unaryRoute("/v1/topic", method.getTopic, methods.getTopic),
    unaryRoute("/v1/messages", method.pollMessages, methods.pollMessages),
    unaryRoute("/v1/state", method.listState, methods.listState),
    unaryRoute("/v1/map", method.listMapEntries, methods.listMapEntries),
    unaryRoute("/v1/map/entry", method.getMapEntry, methods.getMapEntry),
    streamRoute("/v1/map/watch", method.watchMap, methods.watchMap),
    unaryRoute("/v1/presence", method.listPresence, methods.listPresence),
    unaryRoute("/v1/links", method.listLinks, methods.listLinks),
    unaryRoute("/v1/round-trip", method.measureRoundTrip, methods.measureRoundTrip),
    streamRoute("/v1/reach", method.watchReach, methods.watchReach),
    streamRoute("/v1/events", method.watchEvents, methods.watchEvents),
    unaryRoute("/v1/diagnosis", method.diagnose, methods.diagnose),
    unaryRoute("/v1/stats", method.getStats, methods.getStats),
    unaryRoute("/v1/stats/history", method.getStatsHistory, methods.getStatsHistory),
    unaryRoute("/v1/health", method.getHealth, methods.getHealth, (health) => health.joined),
  ];
}
