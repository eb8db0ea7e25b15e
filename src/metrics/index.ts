// The entry point `gossip/metrics`. It exposes a peer's statistics as Prometheus metrics, for applications that serve
// their own metrics.

export {
  type MetricRegistry,
  type MetricSources,
  peerMetrics,
  registerPeerMetrics,
} from "./peer-metrics.js";
