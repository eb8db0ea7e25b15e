// `gossip/http`: health endpoints for load balancers and Kubernetes, and graceful shutdown.

import type { IncomingMessage, ServerResponse } from "node:http";
import { knownOptions } from "../base/input/call-options.js";
import { AdapterHost } from "../peer/adapter-host.js";
import type { Peer } from "../peer/peer.js";
import { isTakingWork } from "../routing/core/working-members.js";
import { isPromise, type PeerOrPromise, started } from "./common/starting-peer.js";

export type { PeerOrPromise } from "./common/starting-peer.js";
export type { ShutdownOptions } from "./shutdown/options.js";
export type { AnyServer, ClosableServer, StoppableServer } from "./shutdown/server-closer.js";
export { shutDown } from "./shutdown/shut-down.js";
export { shutDownOnSignal } from "./shutdown/signals.js";

/** The URL paths that {@link healthHandler} serves. */
export interface HealthHandlerOptions {
  /** The path of the liveness check, which always answers 200. Default `/livez`. */
  readonly livePath?: string | undefined;
  /**
   * The path of the readiness check, which answers 200 while the peer takes work, and otherwise 503 with the reason.
   * Default `/readyz`.
   */
  readonly readyPath?: string | undefined;
}

/** Whether a peer takes work, and if it does not, the reason. */
export interface Readiness {
  /** Whether the peer takes work. */
  readonly isReady: boolean;
  /** Why the peer takes no work; undefined if it is ready. */
  readonly reason?: string | undefined;
}

/** A handler for `node:http`, and middleware for Express and compatible frameworks. */
export type HealthHandler = (
  request: IncomingMessage,
  response: ServerResponse,
  next?: () => void,
) => void;

/**
 * Returns whether the peer takes work: it is part of the cluster, ready, serving and not cordoned, and no split has
 * stopped a store or a shard set that it uses.
 */
export function readinessOf(peer: Peer): Readiness {
  const { isJoined, isCutOff, stage, reason } = peer.health();
  // A peer that has lost contact with all other members stays ready, because it may be the only survivor. A peer that
  // lost contact during its join is not ready, because it can serve no store or shard.
  // A legacy-protocol peer on a fixed port never completes its join, so the stage "agreed" also counts as joined.
  const isSurvivor = isCutOff === true && (stage === "agreed" || new AdapterHost(peer).hasJoined);
  if (!isJoined && !isSurvivor)
    return { isReady: false, reason: reason ?? "it is not part of a cluster" };
  const { splitFault } = new AdapterHost(peer);
  if (splitFault !== undefined) return { isReady: false, reason: splitFault };
  const own = peer.members().get(peer.address);
  if (own === undefined || isTakingWork(own)) return { isReady: true };
  const state = own.phase === "ready" ? own.health : own.phase;
  return { isReady: false, reason: (own.reason ?? "") === "" ? state : `${state}: ${own.reason}` };
}

/**
 * Returns a handler that serves `/livez` and `/readyz`. Other requests are passed to `next`, or get 404 if there is no
 * `next`.
 *
 * ```ts
 * import { createServer } from "node:http";
 * import { healthHandler } from "gossip/http";
 *
 * createServer(healthHandler(peer, { readyPath: "/ready" })).listen(8081);
 * ```
 */
export function healthHandler(
  peer: PeerOrPromise,
  options: HealthHandlerOptions = {},
): HealthHandler {
  knownOptions("healthHandler", options, ["livePath", "readyPath"]);
  let readiness = (): Readiness => ({ isReady: false, reason: "its peer has not started" });
  const onStarted = (running: Peer): void => {
    readiness = () => readinessOf(running);
  };
  if (isPromise(peer)) started(peer).then(onStarted, () => {});
  else onStarted(peer);
  const { livePath = "/livez", readyPath = "/readyz" } = options;
  return (request, response, next) => {
    const [path] = (request.url ?? "").split("?");
    if (path === livePath) answer(response, 200, { status: "live" });
    else if (path === readyPath) {
      const { isReady, reason } = readiness();
      answer(response, isReady ? 200 : 503, { status: isReady ? "ready" : "not ready", reason });
    } else if (typeof next !== "function") answer(response, 404, { status: "not found" });
    else next();
  };
}

function answer(response: ServerResponse, status: number, body: object): void {
  response.writeHead(status, { "content-type": "application/json", "cache-control": "no-store" });
  response.end(JSON.stringify(body));
}
