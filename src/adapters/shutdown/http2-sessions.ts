// Tracks the sessions of a `node:http2` server, so that a shutdown can tell requests from long-lived streams.

import type { Http2Server, ServerHttp2Session, ServerHttp2Stream } from "node:http2";
import { isLongLivedStream } from "./lasting-connections.js";

interface OpenStreams {
  readonly requests: Set<ServerHttp2Stream>;
  readonly longLived: Set<ServerHttp2Stream>;
}

export class Http2Sessions {
  readonly #sessions = new Map<ServerHttp2Session, OpenStreams>();
  #isClosed = false;

  constructor(server: Http2Server) {
    server.on("session", (session) => this.#add(session));
  }

  /** The number of running requests, without the long-lived streams. */
  get requestCount(): number {
    return [...this.#sessions.values()].reduce((sum, { requests }) => sum + requests.size, 0);
  }

  /** The number of sessions that only long-lived streams keep open. */
  get longLivedCount(): number {
    return [...this.#sessions.values()].filter(
      ({ requests, longLived }) => requests.size === 0 && longLived.size > 0,
    ).length;
  }

  /** Sends GOAWAY. Each session then refuses new streams, and ends after its open streams. */
  close(): void {
    this.#isClosed = true;
    for (const session of this.#sessions.keys()) session.close();
  }

  #add(session: ServerHttp2Session): void {
    const streams: OpenStreams = { requests: new Set(), longLived: new Set() };
    this.#sessions.set(session, streams);
    session.once("close", () => this.#sessions.delete(session));
    session.on("stream", (stream, headers) => {
      const open = isLongLivedStream(headers) ? streams.longLived : streams.requests;
      open.add(stream);
      stream.once("close", () => open.delete(stream));
    });
    // A TLS handshake may finish after the server has closed.
    if (this.#isClosed) session.close();
  }
}
