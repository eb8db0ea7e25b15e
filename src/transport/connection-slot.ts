// The slot that an inbound connection takes within the limit on connections.

import type { Socket } from "node:net";
import { callerAt } from "../core/base/caller-accounts.js";
import type { CallerShares, Holder } from "../core/base/caller-shares.js";
import type { InboundConnection } from "./inbound-connection.js";

/** The place of one connection, from before its handshake until it has closed. */
export class InboundPlace implements Holder {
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

  /** Who only holds a connection open keeps nobody out that has something to say, and can come again. */
  get isSpare(): boolean {
    return this.#connection?.isBusy !== true;
  }

  /** Calls may come on it; by its certificate it may be known who makes them. */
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
