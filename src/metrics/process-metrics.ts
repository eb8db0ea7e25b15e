// The default metrics of a Node.js process: CPU, memory and garbage collection. The process has a single
// registry for them, because their collectors run for as long as the process does.

import { collectDefaultMetrics, Registry } from "@prometheus-io/client";

/**
 * Default gauges that we remove, because the `_total` in their names makes them look like counters. Each is only the
 * sum of another gauge's series, and that gauge is kept.
 */
const MISNAMED = [
  "nodejs_active_handles_total",
  "nodejs_active_requests_total",
  "nodejs_active_resources_total",
] as const;

let registry: Registry | undefined;

/** The metrics of this process. */
export function processMetrics(): Registry {
  if (registry === undefined) {
    registry = new Registry();
    collectDefaultMetrics({ register: registry });
    for (const name of MISNAMED) registry.removeSingleMetric(name);
  }
  return registry;
}
