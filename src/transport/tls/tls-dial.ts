// Handles outbound TLS with certificates: verifies the certificate and host name of the server that we dialled, and
// reports the reason if verification fails.

import { X509Certificate } from "node:crypto";
import type { Socket } from "node:net";
import { connect, type PeerCertificate, type TLSSocket } from "node:tls";
import { parseAddress } from "../../base/core/members/address.js";
import { TlsIdentity } from "./tls-identity.js";
import { endedByOther, TLS_REFUSAL_REASONS, type TlsDecision, tlsDecision } from "./tls-refusal.js";
import type { TransportTls } from "./transport-tls.js";

/** The address to dial. */
export interface TlsTarget {
  readonly address: string;
  /**
   * The host name that resolved to `address`, if any. The server's certificate may name either this host name or the
   * host in `address`.
   */
  readonly foundBy?: string | undefined;
}

/** The error for a server certificate that does not name the host that we dialled. */
class WrongNameError extends Error {}

/** Runs and verifies the outbound TLS handshake with one address. */
export class TlsDial {
  readonly #tls: TransportTls;
  readonly #target: TlsTarget;
  /**
   * Set if the server rejected our certificate with a TLS alert. Such an alert arrives after our side of the handshake
   * has finished.
   */
  #receivedAlert: TlsDecision | undefined;
  #isSecured = false;

  constructor(tls: TransportTls, target: TlsTarget) {
    this.#tls = tls;
    this.#target = target;
  }

  /** Starts TLS on a connected or connecting socket. `onFailure` gets the reason if the handshake fails. */
  secure(socket: Socket, onFailure: (error: Error) => void): TLSSocket {
    const secure = connect({
      socket,
      secureContext: this.#tls.context,
      // Explicit, so that NODE_TLS_REJECT_UNAUTHORIZED cannot turn verification off.
      rejectUnauthorized: true,
      ALPNProtocols: ["h2"],
      checkServerIdentity: (_, certificate) => this.#nameFault(certificate),
    });
    trusted.set(secure, String(this.#tls.contextOptions.ca));
    secure.once("secureConnect", () => {
      this.#isSecured = true;
    });
    // Keep this listener attached, because an error may be emitted after the handshake.
    secure.on("error", (error: NodeJS.ErrnoException) => {
      if (this.#isSecured) this.#onLateError(error);
      else onFailure(this.#refuse(error, socket));
    });
    return secure;
  }

  /**
   * Call this when the server closed the connection before sending any data. Reports the closure as a TLS failure, and
   * returns the failure's reason. Returns undefined if the handshake did not complete, because it either never
   * happened, or failed and was already reported.
   */
  tellEnded(): string | undefined {
    if (!this.#isSecured) return undefined;
    const decision = this.#receivedAlert ?? endedByOther();
    this.#reportFailure(decision);
    return decision.reason;
  }

  /**
   * Checks that the certificate names the host that we dialled. This replaces Node's own host name check, so it must
   * cover every case.
   */
  #nameFault({ raw }: PeerCertificate): Error | undefined {
    const { address, foundBy } = this.#target;
    const identity = new TlsIdentity(new X509Certificate(raw));
    const hosts = [parseAddress(address)?.host, foundBy];
    if (hosts.some((host) => host !== undefined && identity.namesHost(host))) return undefined;
    const names = identity.hosts.length === 0 ? "none" : identity.hosts.join(", ");
    return new WrongNameError(`${TLS_REFUSAL_REASONS["wrong-name"]} (it names ${names})`);
  }

  /**
   * Records an alert that arrives after the handshake. In TLS 1.3 the server checks our certificate only after we have
   * finished checking the server's.
   */
  #onLateError(error: NodeJS.ErrnoException): void {
    if (error.code?.includes("_ALERT_") === true) this.#receivedAlert = tlsDecision(error);
  }

  #refuse(error: NodeJS.ErrnoException, socket: Socket): Error {
    // If we aborted the handshake ourselves, or TCP never connected, return the error without reporting a TLS refusal.
    if (error.name === "AbortError" || socket.bytesWritten === 0) return error;
    const decision: TlsDecision =
      error instanceof WrongNameError
        ? { cause: "wrong-name", reason: error.message }
        : tlsDecision(error, faultOf(error));
    this.#reportFailure(decision);
    return new Error(decision.reason, { cause: error });
  }

  #reportFailure(decision: TlsDecision): void {
    this.#tls.onFailure({ ...decision, direction: "outbound", from: this.#target.address });
  }
}

/**
 * Returns the error's code if it is an OpenSSL certificate error. Node reports those as codes without an `ERR_` or
 * errno prefix.
 */
function faultOf({ code }: NodeJS.ErrnoException): string | undefined {
  if (code === undefined || /^(ERR_|E[A-Z]+$|ABORT)/.test(code)) return undefined;
  return code;
}

/** For each outbound socket, the certificate authorities that were trusted when its handshake began. */
const trusted = new WeakMap<TLSSocket, string>();

/** Returns the identity in the remote side's certificate, or undefined if that side has no verified certificate. */
export function holderOf(socket: TLSSocket): TlsIdentity | undefined {
  const certificate = socket.authorized ? socket.getPeerX509Certificate() : undefined;
  return certificate === undefined ? undefined : new TlsIdentity(certificate, trusted.get(socket));
}
