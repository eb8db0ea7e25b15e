// The names that earlier releases gave to metrics. Dashboards and alerts still query them.

import type { MetricDefinition } from "./metric.js";

const DEPRECATED_NAMES: ReadonlyMap<string, string> = new Map([
  ["gossip_failures_declared_total", "gossip_convictions_total"],
  ["gossip_indirect_probes_served_total", "gossip_asks_served_total"],
]);

/** Returns the definitions, plus a copy of each renamed metric under its deprecated name. */
export function withDeprecatedMetrics(
  definitions: readonly MetricDefinition[],
): MetricDefinition[] {
  return definitions.flatMap((current) => {
    const name = DEPRECATED_NAMES.get(current.name);
    if (name === undefined) return [current];
    return [current, { ...current, name, help: `Deprecated: use ${current.name}` }];
  });
}
