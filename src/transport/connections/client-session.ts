// An HTTP/2 session on its own connection, in plain text or over TLS.

import { type ClientHttp2Session, connect as connectHttp2 } from "node:http2";
import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import { type KeyOffer, secureByKey } from "../tls/key-dial.js";
import { holderOf, TlsDial, type TlsTarget } from "../tls/tls-dial.js";
import type { TlsIdentity } from "../tls/tls-identity.js";
import type { TransportTls } from "../tls/transport-tls.js";
import type { Connecting } from "./dial.js";
import { WINDOW_BYTES } from "./flow-control.js";
import { forgetOnceClosed } from "./session-end.js";

/**
 * The placeholder URL that is passed to `http2.connect`. Only its scheme matters: we supply the connected socket
 * ourselves, and each request sets its own `:authority`.
 */
const ORIGIN = "http://peer";
const SETTINGS = {
  settings: { enablePush: false, initialWindowSize: WINDOW_BYTES },
  // Disable Node's session memory limit, because the senders limit their own queued data.
  maxSessionMemory: Number.MAX_SAFE_INTEGER,
} as const;

/** The address that an HTTP/2 session connects to, and the certificates or the shared key that secure it. */
export interface SessionSetup {
  readonly target: TlsTarget;
  readonly tls?: TransportTls | undefined;
  readonly offer?: KeyOffer | undefined;
}

/** An outbound HTTP/2 session. */
export class ClientSession {
  readonly session: ClientHttp2Session;
  readonly #socket: Socket;
  /** The TLS dial and its socket. Undefined if the session does not use certificates. */
  readonly #secure: { readonly dial: TlsDial; readonly socket: TLSSocket } | undefined;
  #failure: Error | undefined;

  /**
   * Starts an HTTP/2 session on a socket that is still connecting. `onConnected` is called when the other side's
   * SETTINGS frame arrives. That frame gives its limit on streams, and proves that it speaks HTTP/2.
   */
  constructor(
    connection: Socket,
    { target, tls, offer }: SessionSetup,
    { onConnected, onFailed }: Connecting,
  ) {
    // Keep only the first error. It is the cause of the failure, and later errors are its consequences.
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
    // The session may have been closed while it was connecting.
    this.session.once("connect", () => {
      if (!this.session.destroyed) this.session.setLocalWindowSize(WINDOW_BYTES);
    });
    this.session.once("remoteSettings", onConnected);
    this.session.once("close", () => onFailed(this.failure));
    forgetOnceClosed(this.session);
  }

  /** True until the session ends or the other side stops accepting streams. */
  get isUsable(): boolean {
    return !(this.session.closed || this.session.destroyed);
  }

  /** True when the socket is not open. */
  get isBroken(): boolean {
    return this.#socket.readyState !== "open";
  }

  /** Why the connection failed or broke. */
  get failure(): Error {
    return this.#failure ?? new Error("the connection was closed");
  }

  /** The identity in the remote side's TLS certificate. It is available once that side has sent data. */
  get holder(): TlsIdentity | undefined {
    return this.#secure === undefined ? undefined : holderOf(this.#secure.socket);
  }

  /** The remote IP address, while connected. */
  get remoteIp(): string | undefined {
    return this.#socket.remoteAddress;
  }

  /**
   * Call this when the remote side closed the connection before sending anything. If the TLS handshake had succeeded,
   * this method reports the close as a TLS failure and returns the reason. See {@link TlsDial.tellEnded}.
   */
  tellEnded(): string | undefined {
    return this.#secure?.dial.tellEnded();
  }

  /**
   * Destroys the socket immediately. The streams are deliberately not ended first, because the remote side would take
   * that for a clean close.
   */
  destroy(): void {
    this.#socket.destroy();
  }
}
