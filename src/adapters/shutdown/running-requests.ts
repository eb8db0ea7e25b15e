// Tracks this process's HTTP/1 requests, so that `shutDownOnSignal` without the option `servers` can wait for them.

import { subscribe, unsubscribe } from "node:diagnostics_channel";
import type { Server, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { pause } from "../../base/platform-timers.js";
import { isLongLived } from "./lasting-connections.js";

const STARTED = "http.server.request.start";
const FINISHED = "http.server.response.finish";
const POLL_PERIOD_MS = 50;

/**
 * The message that Node publishes on the diagnostics channels for the start of an HTTP request and the end of its
 * response.
 */
interface Exchange {
  readonly response: ServerResponse;
  readonly socket: Socket;
  readonly server: Server;
}

/**
 * Tracks the running requests of all listening HTTP servers in this process. It subscribes to Node's diagnostics
 * channels from the first `retain` until the last `release`.
 */
export class RunningRequests {
  /** The last unfinished response of each open connection. Pipelined responses are sent in order. */
  readonly #responses = new Map<Socket, ServerResponse | undefined>();
  readonly #users = new Set<object>();
  #endsKeepAlive = false;

  retain(user: object): void {
    if (this.#users.size === 0) {
      subscribe(STARTED, this.#onStarted);
      subscribe(FINISHED, this.#onFinished);
    }
    this.#users.add(user);
  }

  release(user: object): void {
    if (!this.#users.delete(user) || this.#users.size > 0) return;
    unsubscribe(STARTED, this.#onStarted);
    unsubscribe(FINISHED, this.#onFinished);
  }

  /** Disables keep-alive for all unsent responses, so that each client's next request goes to another process. */
  endKeepAlive(): void {
    this.#endsKeepAlive = true;
    for (const response of this.#responses.values()) {
      if (response !== undefined) response.shouldKeepAlive = false;
    }
  }

  /**
   * Resolves when every request that is running at the time of the call has finished, or has turned out to be a
   * long-lived stream. It also resolves if `signal` is aborted.
   */
  async finished(signal: AbortSignal): Promise<void> {
    const countRunning = this.watch();
    // Poll, because no event signals that a response's headers have made it an event stream.
    while (!signal.aborted && countRunning() > 0) await pause(POLL_PERIOD_MS, signal);
  }

  /** Returns a function that counts how many of the requests that are running now are still awaited. */
  watch(): () => number {
    const running = [...this.#responses];
    const isRunning = ([socket, response]: (typeof running)[number]): boolean =>
      response !== undefined &&
      !response.writableFinished &&
      !socket.destroyed &&
      !isLongLived(socket);
    return () => running.filter(isRunning).length;
  }

  readonly #onStarted = (message: unknown): void => {
    const { response, socket, server } = message as Exchange;
    if (!this.#responses.has(socket)) {
      // Ignore the admin server, which is handed its connections and never listens. Peer traffic is HTTP/2 and does not
      // appear here.
      if (!hasListened(server)) return;
      socket.once("close", () => this.#responses.delete(socket));
    }
    this.#responses.set(socket, response);
    if (this.#endsKeepAlive) response.shouldKeepAlive = false;
  };

  readonly #onFinished = (message: unknown): void => {
    const { response, socket } = message as Exchange;
    if (this.#responses.get(socket) === response) this.#responses.set(socket, undefined);
  };
}

/**
 * Whether the server is or was listening. A framework may have closed it on the signal, but Node keeps `_connectionKey`
 * after a close.
 */
function hasListened(server: Server): boolean {
  return server.listening || "_connectionKey" in server;
}
