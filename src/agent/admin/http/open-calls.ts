// Tracks the calls in progress and their connections. A client that does not read its response is
// disconnected, because a response takes memory until it is read.

import type { Socket } from "node:net";
import { clearTimeout, setTimeout } from "gossip/internal/peer.js";
import type { AdminLimits } from "../common/limits.js";
import type { AdminRequest, AdminResponse } from "./http-messages.js";

interface OpenCall {
  readonly response: AdminResponse;
  readonly connection: string;
  /** Whether the whole response has been written, and is only waiting for the client to read it. */
  isAnswered: boolean;
}

/** Tracks and limits the open calls of one admin service. */
export class OpenCalls {
  readonly #limits: Pick<AdminLimits, "maxCalls" | "answerTimeoutMs">;
  /** The open calls, oldest first. */
  readonly #calls = new Set<OpenCall>();

  constructor(limits: Pick<AdminLimits, "maxCalls" | "answerTimeoutMs">) {
    this.#limits = limits;
  }

  /**
   * Registers a call. Returns a function to call once the response is written, or undefined if
   * there are too many calls.
   */
  begin({ socket }: AdminRequest, response: AdminResponse): (() => void) | undefined {
    if (this.#calls.size >= this.#limits.maxCalls && !this.#evictUnread()) return undefined;
    const call: OpenCall = { response, connection: connectionName(socket), isAnswered: false };
    this.#calls.add(call);
    let timer: NodeJS.Timeout | undefined;
    response.once("close", () => {
      clearTimeout(timer);
      this.#calls.delete(call);
    });
    return () => {
      if (!this.#calls.has(call)) return;
      call.isAnswered = true;
      timer = setTimeout(() => response.destroy(), this.#limits.answerTimeoutMs);
    };
  }

  /** The connections with a call that is not answered yet. */
  busyConnections(): ReadonlySet<string> {
    const busy = new Set<string>();
    for (const { connection, isAnswered } of this.#calls) if (!isAnswered) busy.add(connection);
    return busy;
  }

  #evictUnread(): boolean {
    for (const call of this.#calls) {
      if (!call.isAnswered) continue;
      this.#calls.delete(call);
      call.response.destroy();
      return true;
    }
    return false;
  }
}

/** A key for a connection. The socket cannot be the key: Node wraps it in a proxy for HTTP/2. */
export function connectionName(socket: Pick<Socket, "remoteAddress" | "remotePort">): string {
  return `${socket?.remoteAddress}:${socket?.remotePort}`;
}
