// Outbound TLS with a shared key. A handshake can offer only one key, so the caller must dial again to try the next
// key.

import type { Socket } from "node:net";
import { connect, type TLSSocket } from "node:tls";
import { keysDecision, TLS_REFUSAL_REASONS, type TlsDecision } from "./tls-refusal.js";
import { MORE_KEYS, RUNTIME_FAULT, type SharedKey, type TransportKeys } from "./transport-keys.js";

/** The shared key to offer in a TLS handshake, and whether it is the last key that is left to try. */
export interface KeyOffer {
  readonly keys: TransportKeys;
  readonly key: SharedKey;
  readonly isLast: boolean;
}

/** The error of a TLS handshake that failed because the server does not have the shared key that we offered. */
export class KeyRefusedError extends Error {}

const NO_KEY: TlsDecision = { cause: "no-key", reason: TLS_REFUSAL_REASONS["no-key"] };

/**
 * Starts TLS with a shared key on a socket that is still connecting. `onFailure` gets the reason if the handshake
 * fails.
 */
export function secureByKey(
  socket: Socket,
  { keys, key, isLast }: KeyOffer,
  address: string,
  onFailure: (error: Error) => void,
): TLSSocket {
  const offer = { psk: key.bytes, identity: isLast ? key.id : key.id + MORE_KEYS };
  let isOffered = false;
  const secure = connect({
    socket,
    secureContext: keys.context,
    rejectUnauthorized: true,
    ALPNProtocols: ["h2"],
    pskCallback: () => {
      isOffered = true;
      return offer;
    },
  });
  keys.track(secure, key);
  let isSecured = false;
  secure.once("secureConnect", () => {
    isSecured = keys.isProven(secure);
    if (!isSecured) secure.destroy(new Error("no key was used"));
  });
  secure.on("error", (error: NodeJS.ErrnoException) => {
    if (isSecured) return;
    if (RUNTIME_FAULT && !isOffered) return onFailure(new Error(RUNTIME_FAULT, { cause: error }));
    // If we aborted the handshake ourselves, or TCP never connected, pass the error on without reporting a TLS refusal.
    if (error.name === "AbortError" || socket.bytesWritten === 0) return onFailure(error);
    const { cause, reason } = decisionOf(error);
    if (isLast || cause !== "wrong-key") {
      keys.onFailure({ cause, reason, direction: "outbound", from: address });
    }
    onFailure(new (cause === "wrong-key" ? KeyRefusedError : Error)(reason, { cause: error }));
  });
  return secure;
}

function decisionOf(error: NodeJS.ErrnoException): TlsDecision {
  const { code = "" } = error;
  if (/_ALERT_(HANDSHAKE_FAILURE|DECRYPT_ERROR|ILLEGAL_PARAMETER)$/.test(code)) {
    return { cause: "wrong-key", reason: TLS_REFUSAL_REASONS["wrong-key"] };
  }
  // An error code that is neither `ERR_...` nor an errno name comes from certificate verification. It means that the
  // other side presented a certificate instead of using a shared key.
  if (!/^(ERR_|E[A-Z]+$)/.test(code)) return NO_KEY;
  return keysDecision(error);
}
