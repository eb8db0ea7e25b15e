// The gRPC server. Every method is served as a stream of bytes, since a unary call is also a stream on the wire. The
// server owns its sockets, so that stopping leaves nothing open and a misbehaving caller can be cut off. It uses
// node:http2 directly, because the grpc-js server doubles the cost of each frame of a link, and triples the cost of
// each link.

import type { IncomingHttpHeaders, ServerHttp2Stream, ServerOptions } from "node:http2";
import { createServer, type Server as NetServer, type Socket } from "node:net";
import { type CallerAccounts, callerAt } from "../../base/core/throttling/caller-accounts.js";
import type { CallerShares } from "../../base/core/throttling/caller-shares.js";
import { monotonicMs } from "../../base/platform-timers.js";
import { descriptorAdvice } from "../../base/system/descriptors.js";
import type { AddressFilter } from "../connections/address-filter.js";
import { ConnectionSlot } from "../connections/connection-slot.js";
import { WINDOW_BYTES } from "../connections/flow-control.js";
import { InboundConnection, type InboundLimits } from "../connections/inbound-connection.js";
import { listenAt } from "../connections/listening.js";
import { startServerSession } from "../connections/server-session.js";
import type { NameResolver } from "../dns/name-resolver.js";
import { STATUS } from "../grpc-status.js";
import { TlsAcceptor } from "../tls/tls-acceptor.js";
import type { TlsIdentity } from "../tls/tls-identity.js";
import { endedByOther } from "../tls/tls-refusal.js";
import type { TransportKeys } from "../tls/transport-keys.js";
import type { TransportTls } from "../tls/transport-tls.js";
import type { LinkService, ListenOptions } from "../transport.js";
import { MAX_HELLO_BYTES } from "./grpc-message.js";
import { InboundCall } from "./inbound-call.js";
import { InboundLink } from "./inbound-link.js";
import {
  acceptStream,
  InboundStream,
  type ReadingOptions,
  refuseStream,
} from "./inbound-stream.js";
import { ReadingTurns } from "./reading-turns.js";
import { MAX_TOOL_REQUEST_BYTES, ToolCalls } from "./tool-calls.js";

/**
 * A new connection is closed if its client makes no call within this time, because it would only use up one of the
 * allowed connections.
 */
const FIRST_CALL_TIMEOUT_MS = 60_000;
/**
 * How long an inbound connection may stay idle between calls. The timeout is long because in a large cluster each
 * client calls rarely, and reuses its connection.
 */
const IDLE_TIMEOUT_MS = 60 * 60 * 1_000;
/** TCP keepalive finds connections whose other side has vanished. */
const TCP_KEEPALIVE_MS = 60_000;
/**
 * Once more than this many connections are open, the server creates the HTTP/2 session of a new plain-text connection
 * only when the client first sends data. A session uses many times the memory of a socket.
 */
export const EAGER_SESSIONS = 1_024;

export interface GrpcServerOptions {
  readonly listen: ListenOptions;
  /** Tracks each client's use of connections and memory against the limits that all clients share. */
  readonly accounts: CallerAccounts;
  /** The rate limit on new calls, for each connection. */
  readonly maxCallsPerSecond: number;
  /** The limit on concurrent calls on one connection. */
  readonly maxCallsPerConnection: number;
  readonly maxMessageBytes: number;
  /** The size limit of a message on a link. */
  readonly maxLinkMessageBytes: number;
  /** If neither `tls` nor `keys` is set, connections are in plain text. */
  readonly tls?: TransportTls | undefined;
  readonly keys?: TransportKeys | undefined;
  readonly maxHandshakes: number;
  readonly filter?: AddressFilter | undefined;
  /** Called with the remote IP address of each inbound link. */
  readonly onLinkFrom: (ip: string) => void;
  /** Resolves the listen address if it is a name. */
  readonly names: Pick<NameResolver, "lookup">;
}

/** The handler for the calls of one gRPC method. */
interface Service {
  /**
   * The kind of method, which selects the limits for reading its stream. A `link` does not use gRPC's compression,
   * because its frames have their own, and it must begin with a small hello. A `tool` method, such as the health check,
   * accepts only small requests.
   */
  readonly kind: "call" | "link" | "tool";
  serve(stream: InboundStream, connection: InboundConnection, timeoutMs: number | undefined): void;
}

/** A gRPC server on one port. */
export class GrpcServer {
  readonly #options: ListenOptions;
  readonly #inboundLimits: InboundLimits;
  readonly #maxMessageBytes: number;
  readonly #maxLinkMessageBytes: number;
  readonly #methods = new Map<string, Service>();
  readonly #sessionOptions: ServerOptions;
  readonly #acceptor: TlsAcceptor | undefined;
  readonly #filter: AddressFilter | undefined;
  readonly #names: GrpcServerOptions["names"];
  readonly #onLinkFrom: GrpcServerOptions["onLinkFrom"];
  readonly #listener: NetServer;
  /**
   * The open inbound sockets, each with its slot in the connection limit. They are keyed by remote address rather than
   * by socket, because a TLS socket is a different object from its TCP socket.
   */
  readonly #sockets = new Map<
    string,
    { readonly socket: Socket; readonly place: ConnectionSlot }
  >();
  readonly #accounts: CallerAccounts;
  readonly #links = new Set<InboundLink>();
  readonly #streams = new ToolCalls();
  readonly #turns = new ReadingTurns();
  #onClose: () => void = () => {};
  #isClosed = false;

  constructor(options: GrpcServerOptions) {
    const { listen, maxCallsPerSecond, maxCallsPerConnection, tls } = options;
    this.#accounts = options.accounts;
    this.#filter = options.filter;
    this.#names = options.names;
    this.#onLinkFrom = options.onLinkFrom;
    this.#options = listen;
    this.#maxMessageBytes = options.maxMessageBytes;
    this.#maxLinkMessageBytes = options.maxLinkMessageBytes;
    this.#inboundLimits = {
      firstCallTimeoutMs: FIRST_CALL_TIMEOUT_MS,
      idleTimeoutMs: IDLE_TIMEOUT_MS,
      drainTimeoutMs: listen.sendTimeoutMs,
      maxCallsPerSecond,
      tls,
      onTooFast: (from) => listen.onTooFast?.(from),
      onUnused: (from) => tls?.onFailure({ ...endedByOther(), direction: "inbound", from }),
    };
    const secrets = tls ?? options.keys;
    if (secrets !== undefined)
      this.#acceptor = this.#createAcceptor(secrets, options.maxHandshakes);
    this.#sessionOptions = {
      settings: { maxConcurrentStreams: maxCallsPerConnection, initialWindowSize: WINDOW_BYTES },
      // Disable Node's session memory limit. Flow control already limits what a client sends, and our senders limit
      // their own queued data.
      maxSessionMemory: Number.MAX_SAFE_INTEGER,
    };
    this.#addMethods(listen);
    const socketOptions = {
      noDelay: true,
      keepAlive: true,
      keepAliveInitialDelay: TCP_KEEPALIVE_MS,
    };
    this.#listener = createServer(socketOptions, (socket) => this.#onConnection(socket));
    // A failed accept must not end the process.
    this.#listener.on("error", ({ code, message }: NodeJS.ErrnoException) =>
      this.#onNotAccepted(descriptorAdvice(code) ?? message),
    );
  }

  /** Starts listening, and resolves with the port. */
  listen(): Promise<number> {
    const listening = listenAt(this.#listener, this.#options.address, this.#names);
    this.#onClose = listening.cancel;
    return listening.port;
  }

  /**
   * Reports a connection that could not be accepted. An error before the server is listening is not reported here,
   * because it rejects `listen()`.
   */
  #onNotAccepted(reason: string): void {
    if (this.#listener.listening) this.#options.onNotAccepted?.(reason);
  }

  /** Cuts all connections and stops listening. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#onClose();
    this.#acceptor?.close();
    for (const link of this.#links) link.abandon();
    const sockets = Array.from(this.#sockets.values(), ({ socket }) => socket);
    const closed = sockets.map(onceClosed);
    for (const socket of sockets) socket.destroy();
    await Promise.all(closed);
    await new Promise<void>((resolve) => this.#listener.close(() => resolve()));
  }

  get #connections(): CallerShares {
    return this.#accounts.inboundConnections;
  }

  #createAcceptor(tls: TransportTls | TransportKeys, maxHandshakes: number): TlsAcceptor {
    return new TlsAcceptor({
      tls,
      maxHandshakes,
      isMutual: true,
      protocols: ["h2"],
      onSecure: (socket, holder) => this.#serveConnection(socket, holder),
    });
  }

  #onConnection(socket: Socket): void {
    const { remoteAddress } = socket;
    // A socket without a remote address has already closed.
    if (this.#isClosed || remoteAddress === undefined) {
      socket.destroy();
      return;
    }
    if (this.#filter?.allows(remoteAddress) === false) {
      this.#filter.onRefused(`${remoteAddress}:${socket.remotePort}`);
      socket.destroy();
      return;
    }
    if (!this.#makeRoomFor(remoteAddress)) {
      socket.destroy();
      return;
    }
    const name = nameOf(socket);
    this.#sockets.set(name, { socket, place: new ConnectionSlot(socket, this.#connections) });
    socket.once("close", () => this.#sockets.delete(name));
    if (this.#acceptor === undefined) this.#serveConnection(socket, undefined);
    else this.#acceptor.accept(socket);
  }

  #makeRoomFor(ip: string): boolean {
    const room = this.#connections.makeRoomFor(callerAt(ip));
    if (room === "free") return true;
    const { limit } = this.#connections;
    const reason = `the open connections have reached limits.maxInboundConnections (${limit})`;
    this.#onNotAccepted(
      room === "none" ? reason : `${reason}, so the oldest was closed for a new one`,
    );
    return room === "made";
  }

  #serveConnection(socket: Socket, holder: TlsIdentity | undefined): void {
    if (this.#isClosed) {
      socket.destroy();
      return;
    }
    const connection = new InboundConnection(socket, this.#inboundLimits, holder);
    this.#sockets.get(nameOf(socket))?.place.serve(connection);
    if (this.#sockets.size <= EAGER_SESSIONS || this.#acceptor !== undefined)
      return this.#beginSession(socket, connection);
    socket.once("readable", () => {
      if (socket.destroyed || socket.readableLength === 0) connection.cut();
      else this.#beginSession(socket, connection);
    });
  }

  #beginSession(socket: Socket, connection: InboundConnection): void {
    startServerSession(socket, this.#sessionOptions, (session) => {
      connection.onSession(session);
      session.setLocalWindowSize(WINDOW_BYTES);
      session.on("stream", (stream, headers) => this.#onStream(connection, stream, headers));
    });
  }

  #onStream(
    connection: InboundConnection,
    stream: ServerHttp2Stream,
    headers: IncomingHttpHeaders,
  ): void {
    stream.on("error", () => {});
    // After we have destroyed the connection, Node still emits the remaining streams of the chunk that it was reading.
    // Ignore those streams.
    if (connection.isCut) return;
    const call = acceptStream(stream, headers);
    if (call === undefined) return;
    const service = this.#methods.get(call.method);
    if (service === undefined) {
      const details = `The server does not implement the method ${call.method}`;
      refuseStream(stream, { code: STATUS.UNIMPLEMENTED, details });
      return;
    }
    const reading = this.#readingOf(service, connection);
    const inbound = new InboundStream(stream, headers, connection, reading);
    service.serve(inbound, connection, call.timeoutMs);
  }

  #readingOf({ kind }: Service, { caller }: InboundConnection): ReadingOptions {
    const accounts = this.#accounts;
    const common = {
      maxBytes: this.#maxMessageBytes,
      unfinished: accounts.unfinishedBytes,
      turns: this.#turns,
    };
    if (kind === "link") {
      const maxBytes = this.#maxLinkMessageBytes;
      return { ...common, maxBytes, maxFirstBytes: MAX_HELLO_BYTES };
    }
    const inflation = accounts.inflationOf(caller, monotonicMs);
    return { ...common, inflation, ...(kind === "tool" && { maxBytes: MAX_TOOL_REQUEST_BYTES }) };
  }

  #addMethods({ methods, links, streams = [] }: ListenOptions): void {
    const add = (method: string, kind: Service["kind"], serve: Service["serve"]): void => {
      this.#methods.set(method, { serve, kind });
    };
    for (const method of methods) {
      add(method, "call", (stream, connection, timeoutMs) => {
        stream.start(
          new InboundCall(method, stream, connection, this.#options, this.#turns),
          timeoutMs,
        );
      });
    }
    for (const service of streams) {
      add(service.method, "tool", (stream, connection, timeoutMs) => {
        this.#streams.serve(service, stream, connection, timeoutMs);
      });
    }
    if (links === undefined) return;
    const serveLink: Service["serve"] = (stream, connection, timeoutMs) => {
      this.#serveLink(links, stream, connection, timeoutMs);
    };
    add(links.method, "link", serveLink);
  }

  #serveLink(
    service: LinkService,
    stream: InboundStream,
    connection: InboundConnection,
    timeoutMs: number | undefined,
  ): void {
    const link = new InboundLink(stream, connection, () => this.#links.delete(link));
    this.#links.add(link);
    if (connection.remoteIp !== undefined) this.#onLinkFrom(connection.remoteIp);
    // Start the stream before handing the link to the service, because the service may send a frame immediately.
    stream.start(link, timeoutMs);
    link.start(service);
  }
}

function nameOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress}:${remotePort}`;
}

function onceClosed(socket: Socket): Promise<void> {
  return new Promise((resolve) => socket.once("close", () => resolve()));
}
