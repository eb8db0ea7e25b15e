// Classifies the error messages, from Node or the simulator, that explain why the dial of a seed failed.

/**
 * The outcome of dialling a seed's address. `self`: the dial reached this peer itself. `closed`: the port is closed.
 * `unanswered`: nothing answered. `other`: another peer, or some other program, answered.
 */
export type SeedFinding = "self" | "closed" | "unanswered" | "other";

const PORT_CLOSED = /^(\S+: )?(connect ECONNREFUSED|connection refused)\b/;
const UNANSWERED =
  /^(\S+ )?(connect E[A-Z]+|did not answer|said nothing|too many dials|neither DNS|(no|the) name server)\b/;
/**
 * Matches the error message for a connection that the remote side dropped without a reply. That is how a peer that
 * requires keys or TLS treats a plain connection, and a web server does the same.
 */
const DROPPED =
  /^\S+: (the connection was closed|(read|write) (ECONNRESET|EPIPE)|(INTERNAL: )?Protocol error)$/;
/**
 * Matches a connection that was dropped before or during the TLS handshake, and the statuses with which an HTTP proxy
 * reports a closed port.
 */
const DROPPED_EARLY =
  /connect ECONNRESET|broke off the handshake \((ECONNRESET|EPIPE)\)|disconnected before secure TLS|HTTP status code 50[23]/;
const FULL =
  "A seed also drops connections once it has reached its limit of open files (EMFILE, ulimit -n)";
const PROXY =
  "A proxy, such as the sidecar of a service mesh, drops connections where no peer listens yet: exclude the peers' port from the proxy";

/**
 * Whether the transport skipped the dial because too many dials had gone unanswered. Such a failure reveals nothing
 * about the address.
 */
export function isSkipped(reason: string): boolean {
  return reason.endsWith("too many dials went unanswered");
}

/**
 * Classifies the error message of a failed dial as a closed port, no answer, or an answer from some program. An
 * unrecognised message counts as an answer. This is the safe default, because an answer never makes a peer conclude
 * that no cluster exists and continue alone.
 */
export function findingOf(reason: string): SeedFinding {
  if (PORT_CLOSED.test(reason)) return "closed";
  return UNANSWERED.test(reason) ? "unanswered" : "other";
}

/** Adds the likely cause, such as missing keys or a proxy, to a dial's error message that names only a symptom. */
export function withLikelyCause(reason: string): string {
  if (DROPPED.test(reason))
    return `${reason.split(" ", 1)[0]} it drops the connection, so this peer probably lacks its keys (GOSSIP_KEYS) or its TLS, or that is the port of an HTTP server. ${FULL}. ${PROXY}`;
  if (DROPPED_EARLY.test(reason)) return `${reason}. ${FULL}. ${PROXY}`;
  if (reason.includes("HTTP status code"))
    return `${reason} (no peer is there: is it the port of an admin service?)`;
  return reason.includes("does not speak TLS")
    ? `${reason}, or that is the port of an HTTP server`
    : reason;
}
