// Serves the metrics of the peer and its process at `/metrics`, in the Prometheus text format.

import { peerMetrics, processMetrics } from "gossip/internal/metrics.js";
import { monotonicMs, type Peer } from "gossip/internal/peer.js";
import { Registry } from "prom-client";
import type { EventLoopDelay } from "./event-loop-delay.js";
import type { Responder } from "./http-handler.js";
import type { AdminRequest, AdminResponse } from "./http-messages.js";
import { sendBody } from "./responses.js";

const PATH = "/metrics";

/** How long the text is cached for all scrapes. */
const KEPT_MS = 1_000;

/** Reads all metrics, at most once a second. */
export class MetricsEndpoint implements Responder {
  readonly #registry: Registry;
  #text: Promise<string> | undefined;
  #readAtMs = Number.NEGATIVE_INFINITY;

  constructor(peer: Peer, delay: EventLoopDelay) {
    const ofPeer = peerMetrics(peer, { eventLoopDelayMs: () => delay.p99Ms });
    this.#registry = Registry.merge([ofPeer, processMetrics()]);
  }

  /** Answers at `/metrics`; returns false for other paths. */
  handle(path: string, { method }: AdminRequest, response: AdminResponse): false | Promise<void> {
    if (path !== PATH || (method !== "GET" && method !== "HEAD")) return false;
    return this.#answer(response);
  }

  async #answer(response: AdminResponse): Promise<void> {
    const now = monotonicMs();
    if (this.#text === undefined || now - this.#readAtMs >= KEPT_MS) {
      this.#readAtMs = now;
      this.#text = this.#registry.metrics();
    }
    sendBody(response, 200, this.#registry.contentType, await this.#text);
  }
}
