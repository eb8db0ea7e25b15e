// Inbound TLS: runs the handshake of each connection, with limits on time and concurrency, and hands on the
// secured connections.

import type { X509Certificate } from "node:crypto";
import { Socket } from "node:net";
import { createServer, type Server, type TLSSocket } from "node:tls";
import { TlsIdentity } from "./tls-identity.js";
import {
  TLS_REFUSAL_REASONS,
  type TlsDecision,
  type TlsFailure,
  tlsDecision,
} from "./tls-refusal.js";
import { KEYS_CONTEXT, MORE_KEYS, TransportKeys } from "./transport-keys.js";
import type { TransportTls } from "./transport-tls.js";

/** A sound handshake takes milliseconds; one from far away, or of a busy machine, a second. */
const HANDSHAKE_TIMEOUT_MS = 5_000;

/** How a port does its handshakes. */
export interface TlsDoorOptions {
  /** Never both: a server with a key and a certificate admits a caller that has neither. */
  readonly tls: TransportTls | TransportKeys;
  /** How many may be under way at once; then the oldest is given up. */
  readonly maxHandshakes: number;
  readonly handshakeTimeoutMs?: number | undefined;
  /** Whether a caller has to show a certificate; otherwise it may. */
  readonly isMutual: boolean;
  readonly protocols: readonly string[];
  /** `holder` is undefined for a caller that showed no certificate, or none that counts. */
  onSecure(socket: TLSSocket, holder: TlsIdentity | undefined): void;
}

/** Lets connections in. */
export class TlsDoor {
  readonly #options: TlsDoorOptions;
  readonly #server: Server;
  readonly #unfollow: () => void = () => {};
  /** Connections without an end of their handshake, the oldest first, by the name of the other side. */
  readonly #pending = new Map<string, Socket>();
  /** Whom we trusted as each of them began. */
  readonly #trusted = new WeakMap<Socket, unknown>();
  /** The name of the shared key that each caller offered. */
  readonly #offers = new WeakMap<TLSSocket, string>();

  constructor(options: TlsDoorOptions) {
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

  /** Does the handshake of a connection. */
  accept(socket: Socket): void {
    const name = `${socket.remoteAddress}:${socket.remotePort}`;
    if (this.#pending.size >= this.#options.maxHandshakes) this.#giveUpOldest();
    this.#pending.set(name, socket);
    this.#trusted.set(socket, this.#authorities);
    socket.once("close", () => {
      if (this.#pending.get(name) === socket) this.#pending.delete(name);
    });
    // What breaks within the handshake is told by the server.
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

  /** Never throws: on Node before 20.20 that can end the process. */
  #keyFor(keys: TransportKeys, socket: TLSSocket, offer: string): Uint8Array | null {
    try {
      this.#offers.set(socket, offer);
      const key = keys.find(offer.endsWith(MORE_KEYS) ? offer.slice(0, -1) : offer);
      if (key !== undefined) keys.track(socket, key);
      return key?.bytes ?? null;
    } catch {
      return null;
    }
  }

  #giveUpOldest(): void {
    for (const [name, socket] of this.#pending) {
      this.#pending.delete(name);
      given.add(socket);
      this.#tell(name, { cause: "too-many", reason: TLS_REFUSAL_REASONS["too-many"] });
      socket.destroy();
      return;
    }
  }

  #onSecure(socket: TLSSocket): void {
    const name = `${socket.remoteAddress}:${socket.remotePort}`;
    const raw = this.#pending.get(name);
    this.#pending.delete(name);
    // Who drags out its handshake until its authority is trusted no more is to begin anew.
    const isOutdated = raw !== undefined && this.#trusted.get(raw) !== this.#authorities;
    const { tls } = this.#options;
    if (tls instanceof TransportKeys && !tls.isProven(socket)) socket.destroy();
    const certificate = socket.authorized ? certificateOf(socket) : undefined;
    const holder = certificate === undefined ? undefined : new TlsIdentity(certificate);
    // It has just been given up, or closed.
    if (isOutdated || socket.destroyed || socket.remoteAddress === undefined) socket.destroy();
    else this.#options.onSecure(socket, holder);
  }

  #onError(error: NodeJS.ErrnoException, socket: TLSSocket): void {
    // Node leaves one that was too slow open.
    socket.destroy();
    const raw = rawSocketOf(socket);
    if (raw === undefined || given.has(raw)) return;
    const refused = refusedFor(socket);
    // Nothing was said: a look whether the port is open.
    if (refused === undefined && raw.bytesRead === 0 && error.code === "ECONNRESET") return;
    const decision = this.#keyDecision(error, socket) ?? tlsDecision(error, refused);
    // A caller that has another key to offer is not refused yet.
    if (decision.cause === "wrong-key" && this.#offers.get(socket)?.endsWith(MORE_KEYS)) return;
    this.#tell(names.get(raw) ?? "a caller", decision);
  }

  /** Without a key in common, OpenSSL looks for a certificate of ours, and reports that there is none. */
  #keyDecision({ code = "" }: NodeJS.ErrnoException, socket: TLSSocket): TlsDecision | undefined {
    const isKeyFault = /NO_SUITABLE_SIGNATURE|NO_SHARED_CIPHER|BINDER/.test(code);
    if (!isKeyFault || !(this.#options.tls instanceof TransportKeys)) return undefined;
    const cause = this.#offers.has(socket) ? "wrong-key" : "no-key";
    return { cause, reason: TLS_REFUSAL_REASONS[cause] };
  }

  #tell(from: string, decision: TlsDecision): void {
    const failure: TlsFailure = { ...decision, direction: "inbound", from };
    this.#options.tls.onFailure(failure);
  }
}

/** The other side of a connection: a socket that is closed no longer knows it. */
const names = new WeakMap<Socket, string>();
/** Connections that were given up, which has been told. */
const given = new WeakSet<Socket>();

function certificateOf(socket: TLSSocket): X509Certificate | undefined {
  return socket.getPeerX509Certificate();
}

/** The connection under it. Node keeps it there for its own use, and has no other way to it. */
function rawSocketOf(socket: TLSSocket): Socket | undefined {
  const parent: unknown = Reflect.get(socket, "_parent");
  return parent instanceof Socket ? parent : undefined;
}

/** The fault that Node found in the certificate; its type says that there always is one. */
function refusedFor(socket: TLSSocket): string | undefined {
  const fault: unknown = socket.authorizationError;
  return fault === null || fault === undefined ? undefined : String(fault);
}
