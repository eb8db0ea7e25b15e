// Closes an application's server. Running requests are allowed to finish, and long-lived connections such as WebSockets
// stay open.

import type { ServerResponse } from "node:http";
import type { Http2Server } from "node:http2";
import { Server, type Socket } from "node:net";
import { clearInterval, monotonicMs, pause, setInterval } from "../../base/platform-timers.js";
import type { Peer } from "../../peer/peer.js";
import { Http2Sessions } from "./http2-sessions.js";
import { isLongLived, mayBeFiniteStream, responseOf } from "./lasting-connections.js";

const POLL_PERIOD_MS = 50;
/**
 * A connection that has sent nothing, such as a browser's preconnected socket, is destroyed this long after the server
 * was closed.
 */
const SILENT_MS = 500;

/** A server of `node:http` or `node:https`, or any server with a compatible `close`. */
export interface ClosableServer {
  /** Stops accepting connections, and calls back once the open ones have ended. */
  close(onClosed: (error?: Error) => void): unknown;
  /** Closes the connections without a request in flight. */
  closeIdleConnections?(): void;
  /** Closes every connection. */
  closeAllConnections?(): void;
}

/** The server of `Bun.serve`, or any server with a compatible `stop`. */
export interface StoppableServer {
  /** Stops accepting connections, and resolves once the open ones have ended. With `true`, it closes them. */
  stop(closesConnections?: boolean): unknown;
}

/** A server that a shutdown can close. */
export type AnyServer = ClosableServer | StoppableServer;

function isClosable(server: AnyServer): server is ClosableServer {
  return typeof Reflect.get(server, "close") === "function";
}

function asClosable(guard: Pick<Peer, "callOut">, server: StoppableServer): ClosableServer {
  return {
    close: (onClosed) =>
      guard.callOut("stopping a server", () => server.stop()).then(() => onClosed()),
    closeAllConnections: () => void guard.callOut("stopping a server", () => server.stop(true)),
  };
}

/** Whether the client has already sent another request on the connection of this response. */
function hasPipelinedRequest(socket: Socket, response: ServerResponse): boolean {
  const latest: unknown = Reflect.get(socket, "parser")?.incoming;
  return (latest ?? response.req) !== response.req;
}

/** Drains and closes one server. */
export class ServerCloser {
  readonly #guard: Pick<Peer, "callOut">;
  readonly #server: ClosableServer;
  /** `#server` if it is a `node:http`, `node:https` or `node:http2` server, and otherwise undefined. */
  readonly #http: Server | undefined;
  readonly #http2: Http2Sessions | undefined;
  /** The HTTP/1 connections. */
  readonly #sockets = new Set<Socket>();
  #isDrained = false;

  /** @internal */
  constructor(guard: Pick<Peer, "callOut">, server: AnyServer) {
    this.#guard = guard;
    this.#server = isClosable(server) ? server : asClosable(guard, server);
    const isHttp2 = "updateSettings" in server;
    if (!("getConnections" in server && (isHttp2 || "keepAliveTimeout" in server))) return;
    this.#http = server as unknown as Server;
    if (isHttp2) this.#http2 = new Http2Sessions(server as unknown as Http2Server);
    // Track connections instead of `upgrade` events, because an `upgrade` listener changes how the server treats
    // upgrade requests.
    this.#http.on(
      "setSecureContext" in server ? "secureConnection" : "connection",
      (socket: Socket) => {
        // With TLS, a server of `node:http2` may also take HTTP/1 connections.
        const protocol: unknown = Reflect.get(socket, "alpnProtocol") ?? "h2";
        if (isHttp2 && protocol === "h2") return;
        this.#sockets.add(socket);
        socket.once("close", () => this.#sockets.delete(socket));
      },
    );
  }

  /**
   * Disables keep-alive for all unsent responses. Simply closing an idle connection could race with the client's next
   * request.
   */
  endKeepAlive(): void {
    for (const socket of this.#sockets) {
      const response = responseOf(socket);
      if (response && !hasPipelinedRequest(socket, response)) response.shouldKeepAlive = false;
    }
    // The first `request` listener would turn on the compatibility API of an HTTP/2 server.
    if (this.#http2 !== undefined && this.#http?.listenerCount("request") === 0) return;
    this.#http?.prependListener("request", (_request: unknown, response: ServerResponse) => {
      response.shouldKeepAlive = false;
    });
  }

  /** Stops accepting connections, and resolves once no request is running. */
  async drain(silentMs = SILENT_MS): Promise<void> {
    const startMs = monotonicMs();
    let timer: NodeJS.Timeout | undefined;
    const close = (onDone: () => void): void => {
      const look = (): void => {
        this.#closeIdle(monotonicMs() - startMs >= silentMs);
        this.#http?.getConnections((error, count) => {
          if (!error && count > 0 && count <= this.#longLivedCount) onDone();
        });
      };
      // Keep-alive connections outlast their last response, so close idle ones repeatedly.
      timer = setInterval(
        () => void this.#guard.callOut("closing idle connections", look),
        POLL_PERIOD_MS,
      );
      // While a response is still being flushed, use the `close` of `net.Server`. The HTTP server's own `close` first
      // calls `closeIdleConnections`, which would truncate that response.
      if (this.#http !== undefined && this.#isFlushing)
        Server.prototype.close.call(this.#http, () => onDone());
      else this.#server.close(() => onDone());
      this.#http2?.close();
    };
    await this.#guard.callOut("closing a server", () => new Promise<void>(close));
    clearInterval(timer);
    this.#isDrained = true;
  }

  /**
   * Closes the connections of running requests. Returns the number of those requests, or undefined if it is unknown.
   * HTTP/2 requests are counted but left open until the exit, because a handler that responds on a destroyed stream
   * would throw.
   */
  cutRequests(): number | undefined {
    const requests = [...this.#sockets].filter((socket) => !isLongLived(socket));
    const running = requests.filter(responseOf).length + (this.#http2?.requestCount ?? 0);
    const count = this.#isDrained ? 0 : running || undefined;
    void this.#guard.callOut("closing the connections of a server", () => {
      if (requests.length === this.#sockets.size) this.#server.closeAllConnections?.();
      for (const socket of requests) socket.destroy();
    });
    return count;
  }

  /** Resolves once the event streams that may end by themselves have been sent in full, or `signal` is aborted. */
  async streamsFinished(signal: AbortSignal): Promise<void> {
    while (!signal.aborted && this.#hasResponse(mayBeFiniteStream)) {
      await pause(POLL_PERIOD_MS, signal);
      // The connection of a finished response must not bring a new request, which nothing would wait for.
      this.#closeIdle(false);
    }
  }

  #hasResponse(matches: (response: ServerResponse, socket: Socket) => boolean): boolean {
    return [...this.#sockets].some((socket) => {
      const response = responseOf(socket);
      return response ? matches(response, socket) : false;
    });
  }

  #closeIdle(closesSilent: boolean): void {
    if (!this.#isFlushing) this.#server.closeIdleConnections?.();
    for (const socket of closesSilent ? this.#sockets : [])
      if (socket.bytesRead === 0) socket.destroy();
  }

  /** The number of connections for which the drain does not wait. */
  get #longLivedCount(): number {
    return [...this.#sockets].filter(isLongLived).length + (this.#http2?.longLivedCount ?? 0);
  }

  /**
   * Whether an ended response is still being sent. Node considers its connection idle after `end`, and
   * `closeIdleConnections` would truncate it.
   */
  get #isFlushing(): boolean {
    return this.#hasResponse(
      ({ writableEnded }, socket) => writableEnded && socket.writableLength > 0,
    );
  }
}
