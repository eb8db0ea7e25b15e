// The metrics of an agent's Redis port. A peer without that port has none of them.

import { type MetricDefinition, metric, samplesBy } from "./metric.js";

export const REDIS_DEFINITIONS: readonly MetricDefinition[] = [
  metric(
    "counter",
    "redis_commands_total",
    "Redis commands of clients and scripts",
    ["command"],
    ({ redis }) =>
      Array.from(redis?.commands ?? [], ([command, { calls }]) => [{ command }, calls]),
  ),
  metric(
    "counter",
    "redis_refusals_total",
    "Redis commands that were refused, although Redis would run them",
    ["kind"],
    ({ redis }) => samplesBy("kind", Object.fromEntries(redis?.refusals ?? [])),
  ),
  metric(
    "counter",
    "program_restarts_total",
    "Restarts of the failed program of gossip run",
    [],
    (peer) => [[{}, peer.programRestarts?.() ?? 0]],
  ),
  metric("gauge", "redis_connections", "Open connections of Redis clients", [], ({ redis }) => [
    [{}, redis?.openConnections ?? 0],
  ]),
  metric(
    "counter",
    "redis_connections_total",
    "Accepted connections of Redis clients",
    [],
    ({ redis }) => [[{}, redis?.acceptedConnections ?? 0]],
  ),
];
