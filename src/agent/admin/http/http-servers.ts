// The HTTP/1.1 and HTTP/2 servers, with their timeouts and limits.

import { createServer as createHttp1Server, type Server as Http1Server } from "node:http";
import {
  constants,
  createServer as createHttp2Server,
  type Http2Server,
  type ServerHttp2Session,
  type ServerHttp2Stream,
} from "node:http2";
import {
  clearInterval,
  clearTimeout,
  forgetOnceClosed,
  setInterval,
  setTimeout,
} from "gossip/internal/peer.js";
import { AdminService } from "../../gen/gossip/admin/v1/admin_pb.js";
import type { AdminLimits } from "../common/limits.js";
import type { AdminRequest, AdminResponse } from "./http-messages.js";

/** How often Node checks connections for HTTP/1.1 timeouts. */
const TIMEOUT_CHECK_PERIOD_MS = 1_000;
/** How often idle connections are closed during shutdown. */
const DRAIN_PERIOD_MS = 20;

const HANDLE_PATH = `/${AdminService.typeName}/${AdminService.method.handle.name}`;

/** Two servers that share a handler. They do not listen: `PortMux` hands them their connections. */
export class HttpServers {
  readonly http1: Http1Server;
  readonly http2: Http2Server;
  readonly #sessions = new Set<ServerHttp2Session>();
  #draining: NodeJS.Timeout | undefined;

  constructor(
    handle: (request: AdminRequest, response: AdminResponse) => void,
    limits: AdminLimits,
  ) {
    const { headersTimeoutMs, requestTimeoutMs, idleTimeoutMs } = limits;
    this.http1 = createHttp1Server({
      // Node rejects a headers timeout that exceeds the request timeout.
      headersTimeout: Math.min(headersTimeoutMs, requestTimeoutMs),
      requestTimeout: requestTimeoutMs,
      // Node's default of 5 s can close a connection just as a scraper with a 15 s interval reuses it.
      keepAliveTimeout: idleTimeoutMs,
      connectionsCheckingInterval: TIMEOUT_CHECK_PERIOD_MS,
    });
    this.http2 = createHttp2Server({
      settings: { maxConcurrentStreams: limits.maxCallsPerConnection },
    });
    this.http1.on("request", handle);
    this.http2.on("request", handle);
    this.http2.on("session", (session) => this.#onSession(session, limits));
    // These servers never listen themselves, but Node enforces the HTTP/1.1 timeouts only after a `listening` event.
    this.http1.emit("listening");
  }

  /** Closes each connection as soon as it has no call. */
  drain(): void {
    this.http1.close();
    this.http2.close();
    for (const session of this.#sessions) session.close();
    this.#draining = setInterval(() => this.http1.closeIdleConnections(), DRAIN_PERIOD_MS);
  }

  /** Stops the drain timer. Call it after all connections have closed. */
  onClosed(): void {
    clearInterval(this.#draining);
  }

  /**
   * Tracks an HTTP/2 session. The idle timeout closes the session only if it has no open call, because a watch stream
   * may be silent for a long time.
   */
  #onSession(session: ServerHttp2Session, { idleTimeoutMs, requestTimeoutMs }: AdminLimits): void {
    let calls = 0;
    this.#sessions.add(session);
    session.once("close", () => this.#sessions.delete(session));
    forgetOnceClosed(session);
    session.on("stream", (stream, headers) => {
      calls += 1;
      enforceRequestTimeout(stream, requestTimeoutMs, headers[":path"] === HANDLE_PATH);
      stream.once("close", () => {
        calls -= 1;
      });
    });
    session.setTimeout(idleTimeoutMs, () => {
      if (calls === 0) session.destroy();
    });
  }
}

/** Enforces the request timeout on HTTP/2, because Node enforces it only on HTTP/1.1. */
function enforceRequestTimeout(
  stream: ServerHttp2Stream,
  timeoutMs: number,
  isHandler: boolean,
): void {
  if (stream.endAfterHeaders) return;
  const timer = setTimeout(() => {
    // Do not time out a `Handle` stream while the agent is serving it. Its client keeps the request open on purpose, to
    // send answers over it.
    if (isHandler && stream.headersSent && !stream.writableEnded) timer.refresh();
    else stream.close(constants.NGHTTP2_CANCEL);
  }, timeoutMs);
  const forget = (): void => clearTimeout(timer);
  stream.once("end", forget).once("close", forget);
}
