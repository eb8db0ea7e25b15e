// Opens connections for CLI commands and service health checks. The connections have a timeout, and ignore environment
// variables that set a proxy or disable certificate verification.

import type { ClientRequestArgs } from "node:http";
import { isIP, type Socket } from "node:net";
import { connect as connectTls, type SecureContextOptions, type TLSSocket } from "node:tls";
import { connectSocket, Dial, identityFault, NameResolver } from "gossip/internal/peer.js";

/** The options of a connection. */
export interface DirectSetup {
  /** The connect timeout. */
  readonly timeoutMs: number;
  /** Cancels the attempt. */
  readonly signal?: AbortSignal | undefined;
  /** Enables TLS. Node's default CAs are trusted unless `ca` is set. */
  readonly tls?: SecureContextOptions | undefined;
}

type CreateConnection = NonNullable<ClientRequestArgs["createConnection"]>;

/**
 * Returns a function for the `createConnection` option of an HTTP request. A request with that option uses no HTTP
 * agent, and therefore no proxy.
 */
export function directConnection({ timeoutMs, signal, tls }: DirectSetup): CreateConnection {
  return ({ host, port }, onCreated) => {
    const name = (host ?? "").replace(/^\[(.*)\]$/, "$1");
    const fail = (error: Error): void => {
      stop();
      // The callback's type demands a socket argument even when there is an error, hence the cast.
      onCreated(error, undefined as never);
    };
    const succeed = (socket: Socket): void => {
      stop();
      // Cork the socket so that the request's headers and body go out in one write. Otherwise a server could respond to
      // the headers and close the connection, and the next write would fail with EPIPE before the response is read.
      socket.cork();
      setImmediate(() => socket.uncork());
      onCreated(null, socket);
    };
    const names = new NameResolver();
    const parts = { host: name, port: Number(port), hostType: "name" } as const;
    let handshake: TLSSocket | undefined;
    const dial = new Dial(parts, { names }, connectSocket, (end) => {
      if (end.type === "failed") fail(together(end.errors));
      else if (tls === undefined) succeed(end.connection);
      else handshake = secured(end.connection, name, tls, { succeed, fail });
    });
    const giveUp = (code: string): void => {
      dial.cancel();
      handshake?.destroy();
      fail(Object.assign(new Error(`the connection to ${name} timed out`), { code }));
    };
    const onAbort = (): void => giveUp("ABORT_ERR");
    const timer = setTimeout(() => giveUp("ETIMEDOUT"), timeoutMs);
    const stop = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener("abort", onAbort);
    };
    if (signal?.aborted === true) queueMicrotask(onAbort);
    else signal?.addEventListener("abort", onAbort);
    return undefined;
  };
}

interface HandshakeEnd {
  succeed(socket: Socket): void;
  fail(error: Error): void;
}

/**
 * Performs the TLS handshake, and always verifies the server regardless of NODE_TLS_REJECT_UNAUTHORIZED. The socket is
 * passed to the HTTP request only after the handshake. Otherwise the request could see the socket close before it sees
 * the TLS error.
 */
function secured(
  socket: Socket,
  host: string,
  tls: SecureContextOptions,
  { succeed, fail }: HandshakeEnd,
): TLSSocket {
  const servername = isIP(host) === 0 ? host : undefined;
  const checks = { rejectUnauthorized: true, checkServerIdentity: identityFault };
  const secure = connectTls({ ...tls, socket, host, servername, ...checks });
  secure.once("error", fail);
  secure.once("secureConnect", () => {
    secure.off("error", fail);
    succeed(secure);
  });
  return secure;
}

/** Combines the connection errors for a host name's addresses into one error. */
function together(errors: readonly Error[]): Error {
  const [first, ...others] = errors;
  if (first !== undefined && others.length === 0) return first;
  return new AggregateError(errors, first?.message);
}
