// Test servers built on Node's HTTP/2 and TCP, without any gRPC logic. The test decides how each call is handled, and
// the server records what its callers do.

import {
  createServer,
  type Http2Server,
  type ServerHttp2Session,
  type ServerHttp2Stream,
} from "node:http2";
import { createServer as createTcpServer, type Server, type Socket } from "node:net";
import { onTestFinished } from "vitest";
import { formatAddress } from "../../../src/base/core/members/address.js";
import { framed } from "./http2-caller.js";

/** Handles one call at a `TestHttp2Server`. */
export type ServeCall = (stream: ServerHttp2Stream, path: string) => void;

/** Returns a handler that reads the whole request, and then answers with status OK and `messages`. */
export function answering(...messages: readonly Uint8Array[]): ServeCall {
  return (stream) => {
    stream.resume();
    stream.on("end", () => answerNow(stream, ...messages));
  };
}

/** Answers a call immediately with status OK and `messages`. */
export function answerNow(stream: ServerHttp2Stream, ...messages: readonly Uint8Array[]): void {
  respondTo(stream);
  stream.end(Buffer.concat(messages.map((message) => framed(message))));
}

/** Sends the response headers of a call, and arranges for `status` to be sent as its trailers. */
export function respondTo(
  stream: ServerHttp2Stream,
  status: Readonly<Record<string, string>> = { "grpc-status": "0" },
): void {
  stream.respond({ ":status": 200, "content-type": "application/grpc" }, { waitForTrailers: true });
  stream.on("wantTrailers", () => stream.sendTrailers(status));
}

/** An HTTP/2 server that tracks its sockets and sessions. */
export class TestHttp2Server {
  readonly sockets = new Set<Socket>();
  readonly sessions = new Set<ServerHttp2Session>();
  /** The total number of connections accepted so far. */
  connections = 0;
  pings = 0;
  address = "";
  readonly #server: Http2Server;

  private constructor(serve: ServeCall) {
    this.#server = createServer();
    this.#server.on("connection", (socket: Socket) => {
      this.connections += 1;
      this.sockets.add(socket);
      socket.on("close", () => this.sockets.delete(socket));
    });
    this.#server.on("stream", (stream, headers) => {
      stream.on("error", () => {});
      serve(stream, String(headers[":path"]));
    });
    this.#server.on("session", (session) => {
      this.sessions.add(session);
      session.on("ping", () => {
        this.pings += 1;
      });
      session.on("error", () => {});
      session.on("close", () => this.sessions.delete(session));
    });
  }

  /** Starts a server. It is closed when the test ends, unless the test has closed it. */
  static async start(serve: ServeCall, port = 0): Promise<TestHttp2Server> {
    const server = new TestHttp2Server(serve);
    server.address = await listen(server.#server, port);
    onTestFinished(() => server.close());
    return server;
  }

  /** Destroys the sockets of all connections. The server keeps listening. */
  cut(): void {
    for (const socket of this.sockets) socket.destroy();
  }

  /** Closes all connections with a TCP reset. The server keeps listening. */
  reset(): void {
    for (const socket of this.sockets) socket.resetAndDestroy();
  }

  /** Ends all connections, and frees the port. */
  close(): Promise<void> {
    this.cut();
    return new Promise((resolve) => this.#server.close(() => resolve()));
  }
}

/** A plain TCP server whose connections are handled by the test. */
export class TestTcpServer {
  readonly sockets = new Set<Socket>();
  /** The total number of connections accepted so far. */
  connections = 0;
  address = "";
  readonly #server: Server;

  private constructor(serve: (socket: Socket) => void) {
    // Allow half-open sockets, so that the server never closes a connection by itself.
    this.#server = createTcpServer({ allowHalfOpen: true }, (socket) => {
      this.connections += 1;
      this.sockets.add(socket);
      socket.on("error", () => {});
      socket.on("close", () => this.sockets.delete(socket));
      serve(socket);
    });
  }

  /** Starts a server; it is closed when the test ends. */
  static async start(
    serve: (socket: Socket) => void,
    { host = "127.0.0.1", port = 0 } = {},
  ): Promise<TestTcpServer> {
    const server = new TestTcpServer(serve);
    server.address = await listen(server.#server, port, host);
    onTestFinished(() => {
      for (const socket of server.sockets) socket.destroy();
      server.#server.close();
    });
    return server;
  }
}

function listen(server: Server | Http2Server, port: number, host = "127.0.0.1"): Promise<string> {
  return new Promise((resolve, reject) => {
    server.once("error", reject);
    server.listen(port, host, () => {
      const bound = server.address();
      if (typeof bound === "object" && bound !== null) resolve(formatAddress(host, bound.port));
    });
  });
}
