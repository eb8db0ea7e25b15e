// Starts the HTTP/2 session of an accepted connection.

import http2, { type ServerHttp2Session, type ServerOptions } from "node:http2";
import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";

/**
 * Starts a session on the socket, and passes it to `onSession` before returning. A TLS client that did not negotiate
 * HTTP/2 gets no session.
 *
 * It avoids an `Http2Server` where possible, because APM agents record each stream of such a server as a web request of
 * the application, and a link lasts for days.
 */
export function startServerSession(
  socket: Socket,
  options: ServerOptions,
  onSession: (session: ServerHttp2Session) => void,
): void {
  const lacksAlpn = (socket as TLSSocket).alpnProtocol === false;
  // Bun and Deno may lack `performServerHandshake`. A client without ALPN also needs an `Http2Server`, which tells the
  // client why it is refused.
  if (http2.performServerHandshake === undefined || lacksAlpn)
    http2.createServer(options).once("session", onSession).emit("connection", socket);
  else onSession(http2.performServerHandshake(socket, options));
}
