// A session of HTTP/2 on a connection of its own, in plain text or over TLS.

import { type ClientHttp2Session, connect as connectHttp2 } from "node:http2";
import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import type { Connecting } from "./dial.js";
import { WINDOW_BYTES } from "./flow-control.js";
import { type KeyOffer, secureByKey } from "./key-dial.js";
import { forgetOnceClosed } from "./session-end.js";
import { holderOf, TlsDial, type TlsTarget } from "./tls-dial.js";
import type { TlsIdentity } from "./tls-identity.js";
import type { TransportTls } from "./transport-tls.js";

/** Only its scheme counts: whom we dial is the socket's affair, and whom we name the request's. */
const ORIGIN = "http://peer";
const SETTINGS = {
  settings: { enablePush: false, initialWindowSize: WINDOW_BYTES },
  // What waits is counted, and bounded, by those who send it.
  maxSessionMemory: Number.MAX_SAFE_INTEGER,
} as const;

/** Whom we speak to, and whether over TLS. */
export interface SessionSetup {
  readonly target: TlsTarget;
  readonly tls?: TransportTls | undefined;
  readonly offer?: KeyOffer | undefined;
}

/** One session. */
export class ClientSession {
  readonly session: ClientHttp2Session;
  readonly #socket: Socket;
  /** Undefined without certificates. */
  readonly #secure: { readonly dial: TlsDial; readonly socket: TLSSocket } | undefined;
  #failure: Error | undefined;

  /**
   * Speaks over a connection that is being made. `onConnected` is called once the other side has said how
   * many streams it takes: then it does speak HTTP/2.
   */
  constructor(
    connection: Socket,
    { target, tls, offer }: SessionSetup,
    { onConnected, onFailed }: Connecting,
  ) {
    // The first error tells why; those that follow come of it.
    const onError = (error: Error): void => {
      this.#failure ??= error;
    };
    if (offer !== undefined) {
      this.#socket = secureByKey(connection, offer, target.address, onError);
    } else if (tls === undefined) {
      this.#socket = connection;
      connection.on("error", onError);
    } else {
      const dial = new TlsDial(tls, target);
      this.#secure = { dial, socket: dial.secure(connection, onError) };
      this.#socket = this.#secure.socket;
    }
    this.session = connectHttp2(ORIGIN, { ...SETTINGS, createConnection: () => this.#socket });
    this.session.on("error", onError);
    // It may have been closed while it was being made.
    this.session.once("connect", () => {
      if (!this.session.destroyed) this.session.setLocalWindowSize(WINDOW_BYTES);
    });
    this.session.once("remoteSettings", onConnected);
    this.session.once("close", () => onFailed(this.failure));
    forgetOnceClosed(this.session);
  }

  /** True until it has ended, or the other side said that it takes no further stream. */
  get isUsable(): boolean {
    return !(this.session.closed || this.session.destroyed);
  }

  /** True once no bytes go over it any more. */
  get isBroken(): boolean {
    return this.#socket.readyState !== "open";
  }

  /** Why it could not be made, or broke. */
  get failure(): Error {
    return this.#failure ?? new Error("the connection was closed");
  }

  /** Who is at the other end by its certificate, once something came from there. */
  get holder(): TlsIdentity | undefined {
    return this.#secure === undefined ? undefined : holderOf(this.#secure.socket);
  }

  /** The IP address that it leads to, while there is a connection. */
  get remoteIp(): string | undefined {
    return this.#socket.remoteAddress;
  }

  /** See {@link TlsDial.tellEnded}. */
  tellEnded(): string | undefined {
    return this.#secure?.dial.tellEnded();
  }

  /**
   * Cuts the connection at once, without a word: to the other side a stream that is ended first would look
   * like one that was closed.
   */
  destroy(): void {
    this.#socket.destroy();
  }
}
