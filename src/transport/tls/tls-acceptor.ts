// Handles inbound TLS: runs the handshake of each connection, with limits on time and concurrency, and passes each
// secured connection to a callback.

import { Socket } from "node:net";
import { createServer, type Server, type TLSSocket } from "node:tls";
import { TlsIdentity } from "./tls-identity.js";
import {
  keysDecision,
  TLS_REFUSAL_REASONS,
  type TlsDecision,
  type TlsFailure,
  tlsDecision,
} from "./tls-refusal.js";
import { KEYS_CONTEXT, MORE_KEYS, TransportKeys } from "./transport-keys.js";
import type { TransportTls } from "./transport-tls.js";

/**
 * The time limit for an inbound TLS handshake. A normal handshake takes milliseconds, or a second from a distant or
 * busy machine.
 */
const HANDSHAKE_TIMEOUT_MS = 5_000;

/** The handshake settings of a listening port. */
export interface TlsAcceptorOptions {
  /**
   * The certificates or the shared keys that clients are checked against. A server never uses both kinds at once,
   * because in that configuration it would also admit a client that presents neither.
   */
  readonly tls: TransportTls | TransportKeys;
  /** Maximum number of concurrent handshakes. Beyond it, the oldest is aborted. */
  readonly maxHandshakes: number;
  readonly handshakeTimeoutMs?: number | undefined;
  /** True if a client certificate is required, and false if it is optional. */
  readonly isMutual: boolean;
  readonly protocols: readonly string[];
  /**
   * Called when a handshake has succeeded. `holder` is the identity in the client's certificate, or undefined if the
   * client presented no valid certificate.
   */
  onSecure(socket: TLSSocket, holder: TlsIdentity | undefined): void;
}

/** Runs the TLS handshakes of inbound connections. */
export class TlsAcceptor {
  readonly #options: TlsAcceptorOptions;
  readonly #server: Server;
  readonly #unfollow: () => void = () => {};
  /** The connections that are still in their TLS handshake, oldest first, keyed by remote address. */
  readonly #pending = new Map<string, Socket>();
  /** For each socket, the certificate authorities that were trusted when its handshake began. */
  readonly #trusted = new WeakMap<Socket, unknown>();
  /** The name of the shared key that each caller offered. */
  readonly #offers = new WeakMap<TLSSocket, string>();

  constructor(options: TlsAcceptorOptions) {
    const { tls, isMutual, protocols, handshakeTimeoutMs = HANDSHAKE_TIMEOUT_MS } = options;
    this.#options = options;
    const common = { handshakeTimeout: handshakeTimeoutMs, ALPNProtocols: [...protocols] };
    if (tls instanceof TransportKeys) {
      const pskCallback = (socket: TLSSocket, offer: string) => this.#keyFor(tls, socket, offer);
      this.#server = createServer({ ...KEYS_CONTEXT, ...common, pskCallback });
    } else {
      const callers = { requestCert: true, rejectUnauthorized: isMutual };
      this.#server = createServer({ ...tls.contextOptions, ...common, ...callers });
      this.#unfollow = tls.follow((changed) => this.#server.setSecureContext(changed));
    }
    this.#server.on("secureConnection", (socket) => this.#onSecure(socket));
    this.#server.on("tlsClientError", (error, socket) => this.#onError(error, socket));
  }

  /** Starts the TLS handshake of an accepted connection. */
  accept(socket: Socket): void {
    const name = `${socket.remoteAddress}:${socket.remotePort}`;
    if (this.#pending.size >= this.#options.maxHandshakes) this.#abortOldest();
    this.#pending.set(name, socket);
    this.#trusted.set(socket, this.#authorities);
    socket.once("close", () => {
      if (this.#pending.get(name) === socket) this.#pending.delete(name);
    });
    // Ignore errors of the TCP socket here, because the TLS server reports handshake errors through `tlsClientError`.
    socket.on("error", () => {});
    names.set(socket, name);
    this.#server.emit("connection", socket);
  }

  close(): void {
    this.#unfollow();
  }

  get #authorities(): unknown {
    const { tls } = this.#options;
    return tls instanceof TransportKeys ? undefined : tls.contextOptions.ca;
  }

  /** Returns the bytes of the shared key that the client named in `offer`, or null if we do not have that key. */
  #keyFor(keys: TransportKeys, socket: TLSSocket, offer: string): Uint8Array | null {
    this.#offers.set(socket, offer);
    const key = keys.find(offer.endsWith(MORE_KEYS) ? offer.slice(0, -1) : offer);
    if (key !== undefined) keys.track(socket, key);
    return key?.bytes ?? null;
  }

  #abortOldest(): void {
    for (const [name, socket] of this.#pending) {
      this.#pending.delete(name);
      aborted.add(socket);
      this.#reportFailure(name, { cause: "too-many", reason: TLS_REFUSAL_REASONS["too-many"] });
      socket.destroy();
      return;
    }
  }

  #onSecure(socket: TLSSocket): void {
    const name = `${socket.remoteAddress}:${socket.remotePort}`;
    const raw = this.#pending.get(name);
    this.#pending.delete(name);
    // If the trusted authorities changed during the handshake, close the connection: the caller's authority may have
    // been removed.
    const isOutdated = raw !== undefined && this.#trusted.get(raw) !== this.#authorities;
    const { tls } = this.#options;
    if (tls instanceof TransportKeys && !tls.isProven(socket)) socket.destroy();
    const certificate = socket.authorized ? socket.getPeerX509Certificate() : undefined;
    const holder = certificate === undefined ? undefined : new TlsIdentity(certificate);
    // Also drop the connection if its socket was aborted or closed just as the handshake finished.
    if (isOutdated || socket.destroyed || socket.remoteAddress === undefined) socket.destroy();
    else this.#options.onSecure(socket, holder);
  }

  #onError(error: NodeJS.ErrnoException, socket: TLSSocket): void {
    // Node leaves the socket open after a handshake timeout.
    socket.destroy();
    const raw = rawSocketOf(socket);
    if (raw === undefined || aborted.has(raw)) return;
    const refused = refusedFor(socket);
    // A client that disconnected without sending anything only checked whether the port is open. Do not report it as a
    // failed handshake.
    if (refused === undefined && raw.bytesRead === 0 && error.code === "ECONNRESET") return;
    const decision = this.#keyDecision(error, socket) ?? tlsDecision(error, refused);
    // Do not report that we refused a shared key if the client has indicated that it has another key to try.
    if (decision.cause === "wrong-key" && this.#offers.get(socket)?.endsWith(MORE_KEYS)) return;
    this.#reportFailure(names.get(raw) ?? "a caller", decision);
  }

  /**
   * Classifies a handshake error when shared keys are in use. If the two sides have no key in common, OpenSSL falls
   * back to certificates and complains that we have no certificate. That error is translated to `wrong-key` or
   * `no-key`.
   */
  #keyDecision(error: NodeJS.ErrnoException, socket: TLSSocket): TlsDecision | undefined {
    if (!(this.#options.tls instanceof TransportKeys)) return undefined;
    const isKeyFault = /NO_SUITABLE_SIGNATURE|NO_SHARED_CIPHER|BINDER/.test(error.code ?? "");
    if (!isKeyFault) return keysDecision(error);
    const cause = this.#offers.has(socket) ? "wrong-key" : "no-key";
    return { cause, reason: TLS_REFUSAL_REASONS[cause] };
  }

  #reportFailure(from: string, decision: TlsDecision): void {
    const failure: TlsFailure = { ...decision, direction: "inbound", from };
    this.#options.tls.onFailure(failure);
  }
}

/** The remote address of each connection, saved because a closed socket does not report it. */
const names = new WeakMap<Socket, string>();
/** Connections whose handshake we aborted and already reported. */
const aborted = new WeakSet<Socket>();

/** The underlying TCP socket. Node exposes it only through an internal property. */
function rawSocketOf(socket: TLSSocket): Socket | undefined {
  const parent: unknown = Reflect.get(socket, "_parent");
  return parent instanceof Socket ? parent : undefined;
}

/**
 * The error that Node found in the caller's certificate, if any. Node's type declaration wrongly says that it is always
 * set.
 */
function refusedFor(socket: TLSSocket): string | undefined {
  const fault: unknown = socket.authorizationError;
  return fault === null || fault === undefined ? undefined : String(fault);
}
