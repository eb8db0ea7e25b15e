// Accounts for one inbound connection within the limit on connections.

import type { Socket } from "node:net";
import { callerAt } from "../../base/core/throttling/caller-accounts.js";
import type { CallerShares, Holder } from "../../base/core/throttling/caller-shares.js";
import type { InboundConnection } from "./inbound-connection.js";

/** One connection's slot, held from before its handshake until it closes. */
export class ConnectionSlot implements Holder {
  readonly #socket: Socket;
  readonly #places: CallerShares;
  #caller: string;
  #connection: InboundConnection | undefined;

  constructor(socket: Socket, places: CallerShares) {
    this.#socket = socket;
    this.#places = places;
    this.#caller = callerAt(socket.remoteAddress ?? "");
    places.hold(this, this.#caller, 1);
    socket.once("close", () => places.hold(this, this.#caller, 0));
  }

  /**
   * Whether the connection may be closed to free its slot. An idle connection must not lock out a caller that has work
   * to do, and its own caller can reconnect.
   */
  get isSpare(): boolean {
    return this.#connection?.isBusy !== true;
  }

  /** Called when the connection is ready for calls. Its certificate may now identify the caller. */
  serve(connection: InboundConnection): void {
    this.#connection = connection;
    if (this.#socket.destroyed) return;
    this.#places.hold(this, this.#caller, 0);
    this.#caller = connection.caller;
    this.#places.hold(this, this.#caller, 1);
  }

  letGo(): void {
    this.#socket.destroy();
  }
}
