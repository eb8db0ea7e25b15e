// What gossip-agent uses of the metrics. It is no public API, and may change in any release.

export { peerMetrics } from "../metrics/peer-metrics.js";
export { processMetrics } from "../metrics/process-metrics.js";
