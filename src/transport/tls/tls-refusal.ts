// Classifies and describes failed TLS handshakes, both those that this side refused and those that the other side
// refused.

/**
 * The reasons for which this side can refuse a TLS handshake. The page docs/operate/security.md explains each, and what
 * to do about it.
 */
export const TLS_REFUSAL_CAUSES = [
  "untrusted",
  "expired",
  "not-yet-valid",
  "wrong-name",
  "no-certificate",
  "unsound",
  "no-tls",
  "old-version",
  "too-slow",
  "too-many",
  "wrong-key",
  "no-key",
] as const;

/** One of {@link TLS_REFUSAL_CAUSES}. */
export type TlsRefusalCause = (typeof TLS_REFUSAL_CAUSES)[number];

/** Describes a failed TLS handshake: who refused it, why, and with which remote address. */
export interface TlsFailure {
  /** Why this side refused, or `by-other` if the other side did. */
  readonly cause: TlsRefusalCause | "by-other";
  /** `inbound` if the other side opened the connection. */
  readonly direction: "inbound" | "outbound";
  /** The address of the remote side, as `host:port` if that is known. */
  readonly from: string;
  /** A human-readable description of what is wrong and what to do. */
  readonly reason: string;
}

/** The classified cause of a failed TLS handshake, and the message that explains it. */
export interface TlsDecision {
  readonly cause: TlsFailure["cause"];
  readonly reason: string;
}

/** Maps the code of each OpenSSL certificate error, as Node reports it, to our cause for refusing the handshake. */
const CERTIFICATE_CAUSES: Readonly<Record<string, TlsRefusalCause>> = {
  CERT_HAS_EXPIRED: "expired",
  CERT_NOT_YET_VALID: "not-yet-valid",
  DEPTH_ZERO_SELF_SIGNED_CERT: "untrusted",
  SELF_SIGNED_CERT_IN_CHAIN: "untrusted",
  UNABLE_TO_GET_ISSUER_CERT: "untrusted",
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: "untrusted",
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: "untrusted",
  CERT_UNTRUSTED: "untrusted",
  CERT_SIGNATURE_FAILURE: "untrusted",
  CERT_CHAIN_TOO_LONG: "unsound",
  CERT_REJECTED: "unsound",
  CERT_REVOKED: "unsound",
  INVALID_CA: "unsound",
  INVALID_PURPOSE: "unsound",
  PATH_LENGTH_EXCEEDED: "unsound",
};

const PROTOCOL_CAUSES: Readonly<Record<string, TlsRefusalCause>> = {
  ERR_SSL_PEER_DID_NOT_RETURN_A_CERTIFICATE: "no-certificate",
  ERR_SSL_WRONG_VERSION_NUMBER: "no-tls",
  ERR_SSL_HTTP_REQUEST: "no-tls",
  ERR_SSL_PACKET_LENGTH_TOO_LONG: "no-tls",
  ERR_SSL_UNSUPPORTED_PROTOCOL: "old-version",
  // Although the remote side sends this alert, it counts as our refusal: the handshake fails because we require a newer
  // TLS version.
  ERR_SSL_TLSV1_ALERT_PROTOCOL_VERSION: "old-version",
  ERR_TLS_HANDSHAKE_TIMEOUT: "too-slow",
};

/** The message for each refusal cause: what is wrong and what to do. */
export const TLS_REFUSAL_REASONS: Readonly<Record<TlsRefusalCause, string>> = {
  untrusted:
    "its certificate is signed by none of our CAs: give both sides the same ca, or reissue its certificate",
  expired: "its certificate has expired: renew it, and reload it there; or a clock is wrong",
  "not-yet-valid": "its certificate is not valid yet: wait, or set the clock that is wrong",
  "wrong-name": "its certificate does not name the host that was dialled: issue it for that host",
  "no-certificate": "it showed no certificate: give it one of the cluster's CA (option tls)",
  unsound: "its certificate cannot be used for this: reissue it",
  "no-tls":
    "it does not speak TLS: give both sides the option tls, or neither; the same goes for keys",
  "old-version": "it does not support TLS 1.3: update it",
  "too-slow": "it did not finish the handshake in time",
  "too-many": "more handshakes than limits.maxHandshakes were under way, and it was the oldest",
  "wrong-key": "it has none of our shared keys: give both sides a key in common",
  "no-key": "it uses a certificate or plain TLS, and no shared key: give all peers the option keys",
};

const HINT =
  "it may not trust our certificate, or not find its own name in ours; its log and the metric gossip_tls_refused_total there say why";

/**
 * Classifies a TLS handshake error. `refused` is the code of the verification error that Node found in the remote
 * certificate, if any.
 */
export function tlsDecision(
  error: Error & { code?: string | undefined },
  refused?: string | undefined,
): TlsDecision {
  const code = refused ?? error.code ?? "";
  const ofCertificate = CERTIFICATE_CAUSES[code];
  const cause = ofCertificate ?? PROTOCOL_CAUSES[code];
  if (cause !== undefined) return { cause, reason: `${TLS_REFUSAL_REASONS[cause]} (${code})` };
  if (refused !== undefined) {
    return { cause: "unsound", reason: `${TLS_REFUSAL_REASONS.unsound} (${code})` };
  }
  return {
    cause: "by-other",
    reason: `it broke off the handshake (${describeError(error)}): ${HINT}`,
  };
}

/**
 * Classifies a TLS handshake error for a peer that authenticates with shared keys. Unlike with `tlsDecision`, the
 * resulting message does not suggest a problem with this peer's certificate.
 */
export function keysDecision(error: Error & { code?: string | undefined }): TlsDecision {
  const decision = tlsDecision(error);
  if (decision.cause !== "by-other") return decision;
  const reason = `it broke off the handshake (${describeError(error)}): it may be ending, have stopped waiting while this peer was paused or blocked, or have no cluster secret; see its log`;
  return { cause: "by-other", reason };
}

/** Returns the cause and the message for a connection that the remote side closed right after the TLS handshake. */
export function endedByOther(): TlsDecision {
  return {
    cause: "by-other",
    reason: `it closed the connection right after the handshake: ${HINT}`,
  };
}

/**
 * Describes a TLS error by its code. Node's own message for a TLS alert is unsuitable, because it includes OpenSSL's
 * file names and line numbers.
 */
function describeError({ code, message }: Error & { code?: string | undefined }): string {
  const alert = /^ERR_SSL_(?:SSLV3|TLSV1|TLSV13)_ALERT_(\w+)$/.exec(code ?? "")?.[1];
  if (alert !== undefined) return `it says: ${alert.toLowerCase().replaceAll("_", " ")}`;
  return code ?? message;
}
