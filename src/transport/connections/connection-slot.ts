// Accounts for one inbound connection within the limit on connections.

import type { Socket } from "node:net";
import { callerAt } from "../../base/core/throttling/caller-accounts.js";
import type { CallerShares, Holder } from "../../base/core/throttling/caller-shares.js";
import type { InboundConnection } from "./inbound-connection.js";

/** Counts one inbound connection against the limit on connections, from before its handshake until it closes. */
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
   * Whether this connection is among the first to be closed to make space for a new one. True while it has no call in
   * progress. An idle connection must not lock out a client that has work to do, and its own client can reconnect
   * later.
   */
  get isSpare(): boolean {
    return this.#connection?.isBusy !== true;
  }

  /**
   * Called when the connection is ready for calls. If the connection has a certificate, it is from then on counted
   * under the certificate's name instead of under its IP address.
   */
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
