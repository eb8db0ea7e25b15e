// `gossip/http`: tells a balancer or Kubernetes whether this process is to get work, and takes it out of service
// before it ends.

import type { IncomingMessage, ServerResponse } from "node:http";
import { isTakingWork } from "../core/routing/working-members.js";
import type { Peer } from "../peer/peer.js";
import { clearInterval, pause, setInterval } from "../transport/platform-timers.js";

/** Where {@link healthHandler} answers. */
export interface HealthHandlerOptions {
  /** Answers 200 for as long as the process answers at all. Default `/livez`. */
  readonly livePath?: string | undefined;
  /** Answers 200 while the peer takes work, and otherwise 503 with the reason. Default `/readyz`. */
  readonly readyPath?: string | undefined;
}

/** Whether a peer takes work, and why not. */
export interface Readiness {
  readonly isReady: boolean;
  /** Undefined where it is ready. */
  readonly reason?: string | undefined;
}

const CLOSE_IDLE_MS = 50;

/** A handler for `node:http`, Express and all that take handlers like those of Express. */
export type HealthHandler = (
  request: IncomingMessage,
  response: ServerResponse,
  next?: () => void,
) => void;

/** Whether that peer takes work: it is part of the cluster, ready, serving and not cordoned. */
export function readinessOf(peer: Peer): Readiness {
  const { isJoined, isCutOff, reason } = peer.health();
  // Who has lost the others works on: where it is not cut off, it is all that is left.
  if (!isJoined && isCutOff !== true)
    return { isReady: false, reason: reason ?? "it is not part of a cluster" };
  const own = peer.members().get(peer.address);
  if (own === undefined || isTakingWork(own)) return { isReady: true };
  const state = own.phase === "ready" ? own.health : own.phase;
  return { isReady: false, reason: (own.reason ?? "") === "" ? state : `${state}: ${own.reason}` };
}

/** Answers at `/livez` and `/readyz`; all else is passed on, and answered by 404 where there is nobody to pass it to. */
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

/** A server of `node:http` or `node:https`, or what closes like one. */
export interface ClosableServer {
  close(onClosed: (error?: Error) => void): unknown;
  closeIdleConnections?(): void;
  closeAllConnections?(): void;
}

/** How {@link shutDownOnSignal} goes on. */
export interface ShutdownOptions {
  /** Closed once nobody sends them anything new; what they work on is finished. */
  readonly servers?: readonly ClosableServer[] | undefined;
  /** Default SIGTERM. */
  readonly signals?: readonly NodeJS.Signals[] | undefined;
  /**
   * How long those who send work have to notice that this peer takes none, in milliseconds. Default 1,000;
   * behind a balancer that asks `/readyz`, more than it takes to ask and to be told no often enough.
   */
  readonly noticeMs?: number | undefined;
  /** How long what is being worked on may take, and `onShutdown` after it, in milliseconds. Default 30,000 each. */
  readonly timeoutMs?: number | undefined;
  /** The application's own end, before the peer leaves. */
  readonly onShutdown?: (() => void | Promise<void>) | undefined;
}

/** The shutdowns of all peers of this process: the last one ends it. */
const underWay = new Set<Promise<void>>();

/**
 * On the first such signal: takes no new work, waits until that is known, closes the servers, has the handlers of requests
 * end what they work on, leaves the cluster, and
 * has the process end by that signal. A second one ends it at once. Gives a function that takes it back.
 */
export function shutDownOnSignal(peer: Peer, options: ShutdownOptions = {}): () => void {
  const { signals = ["SIGTERM"] } = options;
  const remove = (): void => {
    for (const signal of signals) process.removeListener(signal, onSignal);
  };
  const onSignal = (signal: NodeJS.Signals): void => {
    // So that a second one ends the process as the system has it, whatever this waits for.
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
    peer.cordon("it shuts down", { untilRestart: true });
    await pause(noticeMs);
  } catch {
    // It has stopped, or its protocol knows no such word: then its leave says it.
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
  await inTime(peer.callOut("onShutdown", async () => await onShutdown?.()));
  await peer.leave();
}

/** Connections stay open for a while after their last answer: each is closed soon after it. */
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
