// Closes an application's server. Running requests are allowed to finish, and long-lived connections such as WebSockets
// stay open.

import type { ServerResponse } from "node:http";
import { Server, type Socket } from "node:net";
import { clearInterval, monotonicMs, pause, setInterval } from "../../base/platform-timers.js";
import type { Peer } from "../../peer/peer.js";
import {
  isLongLived,
  mayBeFiniteStream,
  mayBeLongPoll,
  responseOf,
} from "./lasting-connections.js";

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

/** Drains and closes one server. */
export class ServerCloser {
  readonly #guard: Pick<Peer, "callOut">;
  readonly #server: ClosableServer;
  /** `#server` if it is a `node:http` or `node:https` server, and otherwise undefined. */
  readonly #http: Server | undefined;
  readonly #sockets = new Set<Socket>();
  #isDrained = false;

  /** @internal */
  constructor(guard: Pick<Peer, "callOut">, server: AnyServer) {
    this.#guard = guard;
    this.#server = isClosable(server) ? server : asClosable(guard, server);
    if (!("getConnections" in server && "keepAliveTimeout" in server)) return;
    this.#http = server as unknown as Server;
    // Track connections instead of `upgrade` events, because an `upgrade` listener changes how the server treats
    // upgrade requests.
    this.#http.on(
      "setSecureContext" in server ? "secureConnection" : "connection",
      (socket: Socket) => {
        this.#sockets.add(socket);
        socket.once("close", () => this.#sockets.delete(socket));
      },
    );
  }

  /**
   * Disables keep-alive for further responses. Simply closing an idle connection could race with the client's next
   * request.
   */
  endKeepAlive(): void {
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
          if (!error && count > 0 && count <= [...this.#sockets].filter(isLongLived).length)
            onDone();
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
    };
    await this.#guard.callOut("closing a server", () => new Promise<void>(close));
    clearInterval(timer);
    this.#isDrained = true;
  }

  /** Returns how many requests it has cut, or undefined if the server does not show that. */
  cutRequests(): number | undefined {
    const requests = [...this.#sockets].filter((socket) => !isLongLived(socket));
    const count = this.#isDrained ? 0 : requests.filter(responseOf).length || undefined;
    void this.#guard.callOut("closing the connections of a server", () => {
      if (requests.length === this.#sockets.size) this.#server.closeAllConnections?.();
      for (const socket of requests) socket.destroy();
    });
    return count;
  }

  /** Resolves once the event streams that may end by themselves have been sent in full, or `signal` is aborted. */
  streamsFinished(signal: AbortSignal): Promise<void> {
    return this.#while(() => this.#hasResponse(mayBeFiniteStream), signal);
  }

  /** Resolves once every request that keeps the server from draining may be a long poll, or `signal` is aborted. */
  onlyPollsRun(signal: AbortSignal): Promise<void> {
    const isOrdinary = (response: ServerResponse, socket: Socket): boolean =>
      !isLongLived(socket) && !mayBeLongPoll(response);
    const isBusy = (): boolean =>
      !this.#isDrained && (!this.#http || this.#hasResponse(isOrdinary));
    return this.#while(isBusy, signal);
  }

  async #while(isBusy: () => boolean, signal: AbortSignal): Promise<void> {
    while (!signal.aborted && isBusy()) {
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
