// Serves the metrics of the peer and its process at `/metrics`, in the Prometheus text format.

import { Registry } from "@prometheus-io/client";
import { peerMetrics, processMetrics } from "gossip/internal/metrics.js";
import { monotonicMs, type Peer } from "gossip/internal/peer.js";
import type { Responder } from "../http/http-handler.js";
import type { AdminResponse } from "../http/http-messages.js";
import { sendBody } from "../http/responses.js";

const PATH = "/metrics";

/** How long the collected metrics text is cached and shared between scrapes. */
const CACHE_TTL_MS = 1_000;

/** Returns the responder for `/metrics`. It collects the metrics at most once per second. */
export function metricsEndpoint(peer: Peer): Responder {
  const registry = Registry.merge([peerMetrics(peer), processMetrics()]);
  let text: Promise<string> | undefined;
  let readAtMs = Number.NEGATIVE_INFINITY;
  const answer = async (response: AdminResponse): Promise<void> => {
    const now = monotonicMs();
    if (text === undefined || now - readAtMs >= CACHE_TTL_MS) {
      readAtMs = now;
      text = registry.metrics();
    }
    sendBody(response, 200, registry.contentType, await text);
  };
  return {
    handle: (path, { method }, response) =>
      path === PATH && (method === "GET" || method === "HEAD") && answer(response),
  };
}
