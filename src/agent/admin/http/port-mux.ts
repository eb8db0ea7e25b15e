// Serves HTTP/1.1 and HTTP/2 on one port: a connection's first bytes select the server. A
// connection that sends nothing is closed.

import { createServer, type Server, type Socket } from "node:net";
import {
  type AcceptErrors,
  clearTimeout,
  formatAddress,
  listenAt,
  NameResolver,
  parseListenAddress,
  setTimeout,
  TlsAcceptor,
  type TransportTls,
  thrownText,
} from "gossip/internal/peer.js";
import type { AdminLimits } from "../common/limits.js";
import type { CertifiedCallers } from "./certified-callers.js";
import type { HttpServers } from "./http-servers.js";
import { connectionName, type OpenCalls } from "./open-calls.js";

/**
 * The bytes with which a client starts an HTTP/2 connection, if it uses HTTP/2 without an upgrade from HTTP/1.1 (RFC
 * 9113, 3.4).
 */
const PREFACE = Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", "latin1");
/** The idle time after which TCP keepalive probes start. The probes detect clients that have vanished. */
const TCP_KEEPALIVE_MS = 60_000;

/** A listening port that serves both HTTP/1.1 and HTTP/2. */
export class PortMux {
  /** The HTTP/1.1 and HTTP/2 servers. They are created when the first connection arrives. */
  #servers: HttpServers | undefined;
  readonly #firstBytesTimeoutMs: number;
  readonly #listener: Server;
  readonly #sockets = new Set<Socket>();
  readonly #acceptor: TlsAcceptor | undefined;
  readonly #unfollow: (() => void) | undefined;

  constructor(
    makeServers: () => HttpServers,
    limits: Pick<AdminLimits, "firstBytesTimeoutMs" | "maxConnections">,
    callers: CertifiedCallers,
    calls: OpenCalls,
    acceptance: AcceptErrors,
    tls?: TransportTls,
  ) {
    this.#firstBytesTimeoutMs = limits.firstBytesTimeoutMs;
    const socketOptions = {
      noDelay: true,
      keepAlive: true,
      keepAliveInitialDelay: TCP_KEEPALIVE_MS,
    };
    this.#listener = createServer(socketOptions, (socket) => {
      try {
        this.#servers ??= makeServers();
      } catch (error) {
        socket.destroy();
        return acceptance.onFailed(`the admin service cannot be loaded: ${thrownText(error)}`);
      }
      if (this.#sockets.size < limits.maxConnections || this.#evictIdle(calls)) {
        return this.#onConnection(socket);
      }
      socket.destroy();
      acceptance.onFailed("the admin service is at its connection limit (limits.maxConnections)");
    });
    // A failed accept must not end the process.
    this.#listener.on("error", ({ message }) => acceptance.onFailed(message));
    if (tls === undefined) return;
    this.#acceptor = new TlsAcceptor({
      tls,
      maxHandshakes: limits.maxConnections,
      isMutual: false,
      protocols: ["h2", "http/1.1"],
      onSecure: (socket) => {
        callers.add(socket);
        this.#sniff(socket);
      },
    });
    let { ca } = tls.contextOptions;
    this.#unfollow = tls.follow((changed) => {
      if (changed.ca !== ca) callers.distrustAll();
      ca = changed.ca;
    });
  }

  /** Starts listening, and returns the address with the bound port. */
  async listen(address: string): Promise<string> {
    const port = await listenAt(this.#listener, address, new NameResolver()).port;
    return formatAddress(parseListenAddress(address)?.host ?? "", port);
  }

  /** Stops accepting connections. Open connections have `graceMs` to finish. */
  async close(graceMs: number): Promise<void> {
    this.#acceptor?.close();
    this.#unfollow?.();
    const closed = new Promise<void>((resolve) => this.#listener.close(() => resolve()));
    this.#servers?.drain();
    const timer = setTimeout(() => {
      for (const socket of this.#sockets) socket.destroy();
    }, graceMs);
    await closed;
    clearTimeout(timer);
    this.#servers?.onClosed();
  }

  /**
   * Closes the oldest idle connection to free a slot; its client can reconnect. Returns false if all connections are
   * busy.
   */
  #evictIdle(calls: OpenCalls): boolean {
    const busy = calls.busyConnections();
    for (const socket of this.#sockets) {
      if (busy.has(connectionName(socket))) continue;
      this.#sockets.delete(socket);
      socket.destroy();
      return true;
    }
    return false;
  }

  #onConnection(socket: Socket): void {
    this.#sockets.add(socket);
    socket.once("close", () => this.#sockets.delete(socket));
    if (this.#acceptor === undefined) this.#sniff(socket);
    else this.#acceptor.accept(socket);
  }

  #sniff(socket: Socket): void {
    // A broken connection needs no handling: its calls end on their own.
    socket.on("error", () => {});
    let head: Buffer = Buffer.alloc(0);
    const timer = setTimeout(() => socket.destroy(), this.#firstBytesTimeoutMs);
    const onReadable = (): void => {
      const chunk: Buffer | null = socket.read();
      if (chunk === null) return;
      head = Buffer.concat([head, chunk]);
      const kind = protocolOf(head);
      if (kind === undefined) return;
      forget();
      // Puts the bytes back for the server to read.
      socket.unshift(head);
      this.#servers?.[kind].emit("connection", socket);
    };
    const onEnd = (): void => {
      forget();
      socket.destroy();
    };
    const forget = (): void => {
      clearTimeout(timer);
      socket.off("readable", onReadable);
      socket.off("end", onEnd);
      socket.off("close", forget);
    };
    socket.on("readable", onReadable);
    socket.on("end", onEnd);
    socket.on("close", forget);
  }
}

/**
 * Detects the protocol from a connection's first bytes. Returns undefined while they are still only a prefix of the
 * HTTP/2 preface.
 */
function protocolOf(head: Uint8Array): "http1" | "http2" | undefined {
  const length = Math.min(head.length, PREFACE.length);
  if (!PREFACE.subarray(0, length).equals(head.subarray(0, length))) return "http1";
  return length === PREFACE.length ? "http2" : undefined;
}
