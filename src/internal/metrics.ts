// The parts of the metrics that the agent (src/agent) uses. This is not a public API, and may change in any release.

export { peerMetrics } from "../metrics/peer-metrics.js";
export { processMetrics } from "../metrics/process-metrics.js";
