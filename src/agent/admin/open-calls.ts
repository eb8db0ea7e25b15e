// The calls that are under way: how many there are, and on which connections. Who does not read what it asked for is let
// go, since answers take memory until they are read.

import type { Socket } from "node:net";
import { clearTimeout, setTimeout } from "gossip/internal/peer.js";
import type { AdminRequest, AdminResponse } from "./http-messages.js";
import type { AdminLimits } from "./limits.js";

interface OpenCall {
  readonly response: AdminResponse;
  readonly connection: string;
  /** Whether all of the answer is written, and only has to be read. */
  isAnswered: boolean;
}

/** All calls of one service. */
export class OpenCalls {
  readonly #limits: Pick<AdminLimits, "maxCalls" | "answerTimeoutMs">;
  /** The oldest first. */
  readonly #calls = new Set<OpenCall>();

  constructor(limits: Pick<AdminLimits, "maxCalls" | "answerTimeoutMs">) {
    this.#limits = limits;
  }

  /**
   * A call has come. Gives what is to be called once its answer is written; undefined where there are too many calls
   * already.
   */
  begin({ socket }: AdminRequest, response: AdminResponse): (() => void) | undefined {
    if (this.#calls.size >= this.#limits.maxCalls && !this.#letGoUnread()) return undefined;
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

  /** The connections on which something is still to be answered. */
  busyConnections(): ReadonlySet<string> {
    const busy = new Set<string>();
    for (const { connection, isAnswered } of this.#calls) if (!isAnswered) busy.add(connection);
    return busy;
  }

  #letGoUnread(): boolean {
    for (const call of this.#calls) {
      if (!call.isAnswered) continue;
      this.#calls.delete(call);
      call.response.destroy();
      return true;
    }
    return false;
  }
}

/** Node hides the socket of HTTP/2 behind another object, so that it cannot be a key itself. */
export function connectionName(socket: Pick<Socket, "remoteAddress" | "remotePort">): string {
  return `${socket?.remoteAddress}:${socket?.remotePort}`;
}
