// Tracks which connections have presented a valid client certificate.

import type { TLSSocket } from "node:tls";
import type { AdminRequest } from "./http-messages.js";
import { connectionName } from "./open-calls.js";

/** The connections whose client is authenticated by a certificate. */
export class CertifiedCallers {
  /**
   * For each connection, keyed by remote address and port, the expiry time of its client certificate. It is 0 if the
   * client has to present its certificate again.
   */
  readonly #endsAtMs = new Map<string, number>();

  /** Records a connection after its handshake. */
  add(socket: TLSSocket): void {
    const certificate = socket.authorized ? socket.getPeerX509Certificate() : undefined;
    if (certificate === undefined) return;
    const name = connectionName(socket);
    this.#endsAtMs.set(name, Date.parse(certificate.validTo));
    socket.once("close", () => this.#endsAtMs.delete(name));
  }

  /** Makes every client present its certificate again. Used when the trusted CAs have changed. */
  distrustAll(): void {
    for (const name of this.#endsAtMs.keys()) this.#endsAtMs.set(name, 0);
  }

  /** Whether the request's connection has a certificate that is still valid. */
  isCertified({ socket }: AdminRequest): boolean {
    return (this.#endsAtMs.get(connectionName(socket)) ?? 0) > Date.now();
  }

  /** Whether the connection's certificate is no longer valid, so that the client has to reconnect. */
  isOutdated(request: AdminRequest): boolean {
    return this.#endsAtMs.has(connectionName(request.socket)) && !this.isCertified(request);
  }
}
