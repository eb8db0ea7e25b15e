// `gossip/http`: health endpoints for load balancers and Kubernetes, and graceful shutdown.

import type { IncomingMessage, ServerResponse } from "node:http";
import { isTakingWork } from "../core/routing/working-members.js";
import type { Peer } from "../peer/peer.js";
import { clearInterval, pause, setInterval } from "../transport/platform-timers.js";

/** The paths of {@link healthHandler}. */
export interface HealthHandlerOptions {
  /** Always answers 200. Default `/livez`. */
  readonly livePath?: string | undefined;
  /** Answers 200 while the peer takes work, and otherwise 503 with the reason. Default `/readyz`. */
  readonly readyPath?: string | undefined;
}

/** Whether a peer takes work, and why not. */
export interface Readiness {
  readonly isReady: boolean;
  /** Why the peer takes no work; undefined if it is ready. */
  readonly reason?: string | undefined;
}

const CLOSE_IDLE_MS = 50;

/** A handler for `node:http`, and middleware for Express and compatible frameworks. */
export type HealthHandler = (
  request: IncomingMessage,
  response: ServerResponse,
  next?: () => void,
) => void;

/** Whether that peer takes work: it is part of the cluster, ready, serving and not cordoned. */
export function readinessOf(peer: Peer): Readiness {
  const { isJoined, isCutOff, reason } = peer.health();
  // A peer that has lost all others keeps working, because it may be the only survivor.
  if (!isJoined && isCutOff !== true)
    return { isReady: false, reason: reason ?? "it is not part of a cluster" };
  const own = peer.members().get(peer.address);
  if (own === undefined || isTakingWork(own)) return { isReady: true };
  const state = own.phase === "ready" ? own.health : own.phase;
  return { isReady: false, reason: (own.reason ?? "") === "" ? state : `${state}: ${own.reason}` };
}

/** Answers `/livez` and `/readyz`. Other requests go to `next`, or get 404 if there is none. */
export function healthHandler(peer: Peer, options: HealthHandlerOptions = {}): HealthHandler {
  const { livePath = "/livez", readyPath = "/readyz" } = options;
  return (request, response, next) => {
    const [path] = (request.url ?? "").split("?");
    if (path === livePath) answer(response, 200, { status: "live" });
    else if (path === readyPath) {
      const { isReady, reason } = readinessOf(peer);
      answer(response, isReady ? 200 : 503, { status: isReady ? "ready" : "not ready", reason });
    } else if (next === undefined) answer(response, 404, { status: "not found" });
    else next();
  };
}

function answer(response: ServerResponse, status: number, body: object): void {
  response.writeHead(status, { "content-type": "application/json", "cache-control": "no-store" });
  response.end(JSON.stringify(body));
}

/** A server of `node:http` or `node:https`, or any server with a compatible `close`. */
export interface ClosableServer {
  /** Stops accepting connections, and calls back once the open ones have ended. */
  close(onClosed: (error?: Error) => void): unknown;
  /** Closes the connections without a request in flight. */
  closeIdleConnections?(): void;
  /** Closes every connection. */
  closeAllConnections?(): void;
}

/** Options of {@link shutDownOnSignal}. */
export interface ShutdownOptions {
  /** Servers to close after `noticeMs`. Their running requests finish first. */
  readonly servers?: readonly ClosableServer[] | undefined;
  /** The signals that start the shutdown. Default SIGTERM. */
  readonly signals?: readonly NodeJS.Signals[] | undefined;
  /**
   * The time callers get to notice that this peer takes no work, in milliseconds. Default 1,000.
   * Behind a load balancer, set it above the time the balancer needs to act on a failing `/readyz`.
   */
  readonly noticeMs?: number | undefined;
  /**
   * The timeout of each step, in milliseconds: closing the servers, finishing the request handlers,
   * and `onShutdown`. Default 30,000.
   */
  readonly timeoutMs?: number | undefined;
  /** The application's clean-up, which runs before the peer leaves. */
  readonly onShutdown?: (() => void | Promise<void>) | undefined;
}

/** The shutdowns of all peers of this process: the last one ends it. */
const underWay = new Set<Promise<void>>();

/**
 * Shuts down gracefully on a signal. It cordons the peer, waits `noticeMs`, closes the servers,
 * waits for running request handlers, leaves the cluster, and ends the process with that signal. A
 * second signal ends the process at once. Returns a function that removes the signal listeners.
 */
export function shutDownOnSignal(peer: Peer, options: ShutdownOptions = {}): () => void {
  const { signals = ["SIGTERM"] } = options;
  const remove = (): void => {
    for (const signal of signals) process.removeListener(signal, onSignal);
  };
  const onSignal = (signal: NodeJS.Signals): void => {
    // Restore the default action, so that a second signal ends the process at once.
    remove();
    const ending = shutDown(peer, options).then(() => {
      underWay.delete(ending);
      if (underWay.size === 0) process.kill(process.pid, signal);
    });
    underWay.add(ending);
  };
  for (const signal of signals) process.on(signal, onSignal);
  return remove;
}

async function shutDown(peer: Peer, options: ShutdownOptions): Promise<void> {
  const { servers = [], noticeMs = 1_000, timeoutMs = 30_000, onShutdown } = options;
  try {
    void peer.cordon("it shuts down", { untilRestart: true });
    await pause(noticeMs);
  } catch {
    // The peer has stopped, or its protocol has no cordon. The leave informs the others.
  }
  const inTime = async (work: Promise<unknown>): Promise<void> => {
    const over = new AbortController();
    await Promise.race([work, pause(timeoutMs, over.signal)]);
    over.abort();
  };
  await inTime(Promise.all(servers.map((server) => closed(peer, server))));
  for (const server of servers) {
    void peer.callOut("closing the connections of a server", () => server.closeAllConnections?.());
  }
  await inTime(peer.handlersSettled());
  // Before `onShutdown`, which may close the database that `close` writes to.
  await inTime(peer.handOver());
  await inTime(peer.callOut("onShutdown", async () => await onShutdown?.()));
  await peer.leave();
}

/** Keep-alive connections outlast their last response, so close idle ones repeatedly. */
async function closed(peer: Peer, server: ClosableServer): Promise<void> {
  const closeIdle = setInterval(() => {
    void peer.callOut("closing idle connections", () => server.closeIdleConnections?.());
  }, CLOSE_IDLE_MS);
  closeIdle.unref();
  await peer.callOut("closing a server", async () => {
    await new Promise<void>((resolve) => server.close(() => resolve()));
  });
  clearInterval(closeIdle);
}
